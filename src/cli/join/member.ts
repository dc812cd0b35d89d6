/** `join` in a running cluster, for a new person, pipeline, AI agent or service, or for another key of a member. */
import path from 'node:path'
import { documentIn, serviceScopeOf } from '../../core/approval/index.js'
import { badInput, usage } from '../../base/failures.js'
import { timeText } from '../../base/time-text.js'
import {
  composeAck,
  signAsync,
  type ClusterDirectory,
  type CountersignClient,
} from '../../client/api/index.js'
import {
  signRequest,
  addsOnlyTrialKey,
  addsReportingKey,
  type MemberInvitation,
  type Program,
  type Terms,
} from '../../client/api/invitations/index.js'
import { makeKeyRequest, readAccounts } from '../../tasks/provisioning/index.js'
import { shortCode, type AsyncSigner } from '../../core/signing/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import { agentPrefix } from '../people/ssh-keys.js'
import { signatoryLines } from '../present/review.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord, shortPath } from '../terminal-text.js'
import { clusterOf, connectTo, listCluster, makeSecretFolder } from './cluster-files.js'
import { findOrMakeKey } from './find-or-make-key.js'
import type { JoinOptions } from './options.js'
import { TrialKeyFile } from './trial-key.js'
import { entryAt, unlessPrivate, waitUntilAdded } from './wait.js'
import {
  finishService,
  requestOtherKeys,
  readApprovedService,
  type ApprovedService,
} from './service.js'

export async function joinAsMember(
  session: Session,
  invitation: MemberInvitation,
  options: JoinOptions,
): Promise<void> {
  const { environment, output } = session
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
  const file = path.join(folder, 'people', `${person}.key.pem`)
  const trialKey = new TrialKeyFile(session, cluster, person)
  if (program !== undefined && !isForTrials) await makeSecretFolder(path.dirname(file))
  const key = isForTrials
    ? { signer: await trialKey.findOrMake(), keyFile: trialKey.path }
    : await findOrMakeKey(session, { ...options, person, file, isHuman: program === undefined })
  const { signer } = key
  const where = listCluster(session, cluster, program === undefined ? person : undefined)
  const client = await connectTo(session, cluster)
  let service: ApprovedService | undefined
  try {
    let entry = await ownKeyIn(client, terms, signer.keyId)
    if (entry === undefined) {
      const holder = { clusterId, person, nowMs: environment.wallMs() }
      const made = await makeKeyRequest(holder, signer, program?.uses ?? ['approve', 'propose'])
      const others = await requestOtherKeys(session, client, { invitation, cluster, signer })
      entry = await waitUntilAdded(session, client, {
        request: signRequest(invitation, {
          key: { ...made, ...(accounts.length > 0 && { accounts }) },
          ...others,
        }),
        path: `/sys/keys/${signer.keyId}`,
        outcome: () => ownKeyIn(client, terms, signer.keyId),
      })
    } else if (terms.adds === 'key' && entry.key?.state !== 'pending') {
      output.note(
        `This key is registered already. For another one, add ${isScoped ? '' : '--from-ssh or '}--dir <new folder>.`,
      )
    }
    const signers = [
      entry.key?.state === 'pending' ? signer : undefined,
      addsReportingKey(terms) ? await trialKey.toAcknowledge(client) : undefined,
    ].filter((one) => one !== undefined)
    if (signers.length > 0) await acknowledge(session, client, cluster, { person, signers })
    const countsFrom =
      program === undefined ? (await entryAt(client, entry.path))?.key?.countsFrom : undefined
    const { keyId } = signer
    if (isScoped) service = await readApprovedService(session, cluster, { person, signer })
    output.result(
      {
        event: 'joined',
        kind: terms.adds,
        id: person,
        keyId,
        keyFile: key.keyFile,
        folder,
        name: cluster.name,
        clusterId,
        countsFrom,
        prefixes: service?.prefixes,
      },
      () => [
        `${person} is in the cluster "${name}". Its files are in ${escapeLine(folder)}`,
        service !== undefined && `It is approved to read ${service.prefixes.join(' and ')}`,
        countsFrom !== undefined &&
          `This key can approve changes that are proposed after ${timeText(countsFrom)}.`,
      ],
    )
  } finally {
    client.close()
  }
  if (service !== undefined) {
    await finishService(session, cluster, { terms, service, where, member: { person, signer } })
    return
  }
  if (program !== undefined) {
    output.note(programSteps(session, { id: person, program, folder, where, keyFile: key.keyFile }))
    return
  }
  // Later commands find a key in the cluster folder or in the ssh-agent by themselves, but no other.
  const isFound = key.keyFile === file || key.keyFile.startsWith(agentPrefix)
  const withKey = isFound ? '' : ` --key ${shellWord(key.keyFile)}`
  output.note(`Next: countersign whoami${escapeLine(where + withKey)}`)
}

/** Returns undefined while the key is not registered. Throws if it can never become this person's. */
async function ownKeyIn(
  client: CountersignClient,
  { adds, id }: Terms,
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

async function acknowledge(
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
  readonly program: Program
  readonly folder: string
  /** The option with which commands find the folder, or nothing. */
  readonly where: string
  readonly keyFile: string
}

/** The names are those of the snippets in cluster/pipelines/. */
const [secretName, usualFolder] = ['PIPELINE_KEY', 'deploy/countersign']

/** What the operator of a pipeline, an AI agent or a service does once it has joined. */
function programSteps(
  { environment, isFolderNamed }: Session,
  { id, program, folder, where, keyFile }: Joined,
): string[] {
  const word = (file: string): string => shellWord(shortPath(environment, file))
  const isInFolder = keyFile === path.join(folder, 'people', `${id}.key.pem`)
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
