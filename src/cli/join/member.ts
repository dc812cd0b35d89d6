/** `join` in a running cluster, for a new person, pipeline, AI agent or service, or for another key of a member. */
import path from 'node:path'
import { documentIn, serviceScopeOf } from '../../core/approval/index.js'
import { makeSecretFolder } from '../../base/out-of-git.js'
import { badInput, usage } from '../../base/failures.js'
import { invariant } from '../../base/invariant.js'
import { timeText } from '../../base/time-text.js'
import {
  composeAck,
  signAsync,
  type ClusterDirectory,
  type CountersignClient,
} from '../../client/api/index.js'
import {
  signRequest,
  signTogether,
  splitInvitation,
  addsOnlyTrialKey,
  addsReportingKey,
  type MemberInvitation,
  type InvitedProgram,
  type InvitationTerms,
} from '../../client/api/invitations/index.js'
import { makeKeyRequest, readAccounts } from '../../tasks/provisioning/index.js'
import { shortCode, type AsyncSigner } from '../../core/signing/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import { keyFileOf } from '../joined-services.js'
import { hasCluster } from '../known-clusters.js'
import { agentPrefix } from '../people/ssh-keys.js'
import { signatoryLines } from '../present/review.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord, shortPath } from '../terminal-text.js'
import { clusterOf, connectTo, listCluster } from './cluster-files.js'
import { findOrMakeKey } from './find-or-make-key.js'
import type { JoinOptions } from './options.js'
import { TrialKeyFile } from './trial-key.js'
import { entryAt, unlessPrivate, waitUntilAllAdded, type Wanted } from './wait.js'
import { finishService, requestOtherKeys, readApprovedService } from './service.js'

/** One who joins, with the folder and the key that were found or made. */
interface Joiner {
  /** Names the folder. */
  readonly session: Session
  readonly invitation: MemberInvitation
  readonly cluster: ClusterDirectory
  readonly signer: AsyncSigner
  readonly keyFile: string
  readonly trialKey: TrialKeyFile
  readonly accounts: readonly string[]
  /** The option with which commands find the folder, or nothing. */
  readonly where: string
}

/** Returns the folder of each id that has joined. There are several only for the environments of a service. */
export async function joinAsMember(
  session: Session,
  invitation: MemberInvitation,
  options: JoinOptions,
): Promise<ReadonlyMap<string, string>> {
  const all: Joiner[] = []
  for (const one of splitInvitation(invitation)) {
    const own = invitation.others === undefined ? session : inKeyFolder(session, one.terms.id)
    all.push(await prepare(own, one, options))
  }
  invariant(all[0] !== undefined, 'An invitation is for nobody.')
  const client = await connectTo(session, all[0].cluster)
  try {
    await requestKeys(session, client, all)
    for (const joiner of all) await finish(client, joiner, options)
  } finally {
    client.close()
  }
  return new Map(all.map((one) => [one.invitation.terms.id, one.cluster.directory]))
}

/** Each environment gets a folder of its own, so that a copy of one has no key of another. */
function inKeyFolder(session: Session, id: string): Session {
  if (session.options.as !== undefined) {
    throw usage(
      'This invitation is for several environments, which join together.',
      'Leave out --as.',
    )
  }
  const parent = session.isFolderNamed ? session.directory : session.environment.workingDirectory
  if (hasCluster(parent)) {
    throw usage(
      `${parent} is a cluster folder, and a copy of it would have the keys of all environments.`,
      'Add --dir with another folder. Each environment gets a folder of its own in it.',
    )
  }
  return { ...session, directory: path.join(parent, `${id}-keys`), isFolderNamed: true }
}

async function prepare(
  session: Session,
  invitation: MemberInvitation,
  options: JoinOptions,
): Promise<Joiner> {
  const { output } = session
  const { terms } = invitation
  const { id: person, clusterId, program } = terms
  if (options.node !== undefined || (session.options.as ?? person) !== person) {
    throw usage(
      `This invitation is for ${program === undefined ? 'the person ' : ''}${person}.`,
      'Leave out --as and --node.',
    )
  }
  if (program !== undefined && options.account !== undefined) {
    throw usage(`Only a human has accounts, and ${person} is none.`, 'Leave out --account.')
  }
  const isScoped = serviceScopeOf(program) !== undefined
  if (isScoped && (options.fromSsh ?? session.options.key) !== undefined) {
    throw usage(
      `The key of ${person} is made in its folder, which replicas share.`,
      'Leave out --from-ssh and --key.',
    )
  }
  const isForTrials = addsOnlyTrialKey(terms)
  if (isForTrials && options.encrypt) {
    throw usage(
      'A trial key has no passphrase, because trials run unattended.',
      'Leave out --encrypt.',
    )
  }
  const accounts = readAccounts(options.account)
  const cluster = await clusterOf(session, invitation)
  const folder = cluster.directory
  const name = escapeLine(cluster.name)
  output.note(
    `Joining "${name}" as ${person}. The fingerprint of the cluster is ${shortCode(clusterId)}.`,
  )
  const file = keyFileOf(folder, person)
  const trialKey = new TrialKeyFile(session, cluster, person)
  if (program !== undefined && !isForTrials) await makeSecretFolder(path.dirname(file))
  const key = isForTrials
    ? { signer: await trialKey.findOrMake(), keyFile: trialKey.path }
    : await findOrMakeKey(session, { ...options, person, file, isHuman: program === undefined })
  const where = listCluster(session, cluster, program === undefined ? person : undefined)
  return { session, invitation, cluster, ...key, trialKey, accounts, where }
}

/** Returns once the keys of all are registered. */
async function requestKeys(
  session: Session,
  client: CountersignClient,
  all: readonly Joiner[],
): Promise<void> {
  const together = all.map(({ invitation, signer }) => ({
    id: invitation.terms.id,
    keyId: signer.keyId,
  }))
  const wanted: Wanted<EntryView>[] = []
  for (const joiner of all) {
    const { invitation, signer, accounts } = joiner
    const { terms } = invitation
    const { id: person, clusterId, program } = terms
    const entry = await ownKeyIn(client, terms, signer.keyId)
    if (entry === undefined) {
      const holder = { clusterId, person, nowMs: session.environment.wallMs() }
      const made = await makeKeyRequest(holder, signer, program?.uses ?? ['approve', 'propose'])
      wanted.push({
        request: signRequest(invitation, {
          key: { ...made, ...(accounts.length > 0 && { accounts }) },
          ...(await requestOtherKeys(joiner.session, client, joiner, all.length > 1)),
          ...(all.length > 1 && (await signTogether(together, signer))),
        }),
        path: `/sys/keys/${signer.keyId}`,
        outcome: () => ownKeyIn(client, terms, signer.keyId),
      })
    } else if (terms.adds === 'key' && entry.key?.state !== 'pending') {
      const isScoped = serviceScopeOf(program) !== undefined
      session.output.note(
        `This key is registered already. For another one, add ${isScoped ? '' : '--from-ssh or '}--dir <new folder>.`,
      )
    }
  }
  if (wanted.length > 0) await waitUntilAllAdded(session, client, wanted)
}

async function finish(
  client: CountersignClient,
  joiner: Joiner,
  options: JoinOptions,
): Promise<void> {
  const {
    session,
    invitation: { terms },
    cluster,
    signer,
    keyFile,
    trialKey,
    where,
  } = joiner
  const { output } = session
  const { id: person, clusterId, program } = terms
  const { keyId } = signer
  const folder = cluster.directory
  const keyPath = `/sys/keys/${keyId}`
  const signers = [
    (await entryAt(client, keyPath))?.key?.state === 'pending' ? signer : undefined,
    addsReportingKey(terms) ? await trialKey.toAcknowledge(client) : undefined,
  ].filter((one) => one !== undefined)
  if (signers.length > 0) await acknowledge(session, client, cluster, { person, signers })
  const countsFrom =
    program === undefined ? (await entryAt(client, keyPath))?.key?.countsFrom : undefined
  const member = { person, signer }
  const service =
    serviceScopeOf(program) === undefined
      ? undefined
      : await readApprovedService(session, cluster, member)
  output.result(
    {
      event: 'joined',
      kind: terms.adds,
      id: person,
      keyId,
      keyFile,
      folder,
      name: cluster.name,
      clusterId,
      countsFrom,
      prefixes: service?.prefixes,
    },
    () => [
      `${person} is in the cluster "${escapeLine(cluster.name)}". Its files are in ${escapeLine(folder)}`,
      service !== undefined && `It is approved to read ${service.prefixes.join(' and ')}`,
      countsFrom !== undefined &&
        `This key can approve changes that are proposed after ${timeText(countsFrom)}.`,
    ],
  )
  if (service !== undefined) {
    await finishService(session, cluster, {
      terms,
      service,
      where,
      member,
      isForPods: options.secret !== undefined,
    })
    return
  }
  if (program !== undefined) {
    output.note(programSteps(session, { id: person, program, folder, where, keyFile }))
    return
  }
  // Later commands find a key in the cluster folder or in the ssh-agent by themselves, but no other.
  const isFound = keyFile === keyFileOf(folder, person) || keyFile.startsWith(agentPrefix)
  const withKey = isFound ? '' : ` --key ${shellWord(keyFile)}`
  output.note(`Next: countersign whoami${escapeLine(where + withKey)}`)
}

/** Returns undefined while the key is not registered. Throws if it can never become this person's. */
async function ownKeyIn(
  client: CountersignClient,
  { adds, id }: InvitationTerms,
  keyId: string,
): Promise<EntryView | undefined> {
  // The person is read first: one change adds both, so the key is then there too.
  const isTaken =
    adds === 'person' &&
    (await entryAt(client, `/sys/people/${id}`).catch(unlessPrivate)) !== undefined
  const entry = await entryAt(client, `/sys/keys/${keyId}`)
  if (entry === undefined) {
    if (!isTaken) return undefined
    throw badInput(
      `${id} was added with another key than yours. Your key, with the fingerprint ${shortCode(keyId)}, is not registered.`,
      `If that was not you, tell the others now: they should suspend ${id}. If it was, ask for a new invitation, which adds a second key.`,
    )
  }
  const { person, status } = documentIn('key', entry) ?? {}
  if (person === id && status === 'active') return entry
  throw badInput(
    person === id ? 'This key was revoked.' : `This key belongs to ${person}.`,
    'Choose another key with --from-ssh or --key, or make one in a new folder with --dir.',
  )
}

export async function acknowledge(
  { output }: Session,
  client: CountersignClient,
  { clusterId, name }: ClusterDirectory,
  { person, signers }: { readonly person: string; readonly signers: readonly AsyncSigner[] },
): Promise<void> {
  const isWhole = output.detail === 'whole'
  const keys = signers.length === 1 ? 'the key' : 'both keys'
  output.note(`The change is active. Acknowledging ${keys}${isWhole ? ':' : '.'}`)
  for (const signer of signers) {
    const ack = { clusterId, person, keyId: signer.keyId, notAfter: await client.notAfter() }
    if (isWhole) output.note(signatoryLines(ack, name))
    await client.acknowledge(await signAsync(composeAck(ack), signer))
  }
}

interface Joined {
  readonly id: string
  readonly program: InvitedProgram
  readonly folder: string
  /** The option with which commands find the folder, or nothing. */
  readonly where: string
  readonly keyFile: string
}

/** The names are those of the snippets in cluster/pipelines/. */
const secretName = 'PIPELINE_KEY'
const usualFolder = 'deploy/countersign'

/** What the operator of a pipeline, an AI agent or a service does once it has joined. */
function programSteps(
  { environment, isFolderNamed }: Session,
  { id, program, folder, where, keyFile }: Joined,
): string[] {
  const word = (file: string): string => shellWord(shortPath(environment, file))
  const isInFolder = keyFile === keyFileOf(folder, id)
  const withKey = isInFolder ? '' : ` --key ${shellWord(keyFile)}`
  const here = `To act as ${id} on this machine, add to a command: --as ${id}${where}${withKey}`
  if (program.kind === 'service' || !path.isAbsolute(keyFile)) return [escapeLine(here)]
  const committed = isFolderNamed ? word(folder) : usualFolder
  const files = ['cluster.json', 'genesis.json', 'ca.pem']
  const copy = `mkdir -p ${usualFolder} && cp ${files.map((name) => word(path.join(folder, name))).join(' ')} ${usualFolder}/`
  return [
    here,
    `For an AI agent, its MCP client runs: countersign mcp --as ${id}${where}${withKey} --model NAME`,
    'For a pipeline:',
    `  1. Store the whole text of ${word(keyFile)} as the CI secret ${secretName} (in GitLab a protected variable of type File). Then delete that file: anybody who has it can propose as ${id}.`,
    ...(isFolderNamed
      ? [`  2. Commit ${files.join(', ')} in ${committed}. They are public.`]
      : ['  2. Put the public files into the repository, and commit them:', `     ${copy}`]),
    '  3. In the job, with the secret in the file $KEY:',
    `     countersign gate --dir ${committed} --as ${id} --key "$KEY" --for TARGET -- "$IMAGE"`,
    'Whole jobs for GitHub, GitLab and Jenkins: docs/guides/deployments.md#set-it-up',
  ].map(escapeLine)
}
