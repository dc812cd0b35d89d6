import { rm } from 'node:fs/promises'
import path from 'node:path'
import type { Command } from 'commander'
import {
  decodeGenesis,
  documentIn,
  features,
  federationPath,
  isId,
  type FederatedCluster,
  type PersonKey,
} from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { badInput, unlessRefused, usage } from '../../base/failures.js'
import { makeSecretFolder } from '../../base/out-of-git.js'
import { firstFew } from '../../base/wording.js'
import {
  fetchPublicFiles,
  readClusterDirectory,
  type ClusterDirectory,
  type CountersignClient,
} from '../../client/api/index.js'
import { requireLevel } from '../../client/api/internal.js'
import {
  addsScopedService,
  decodeInvitation,
  type MemberInvitation,
  type ReaderInvitation,
} from '../../client/api/invitations/index.js'
import { composeChange } from '../../client/changes/index.js'
import { readGovernance } from '../../client/changes/governed-documents.js'
import {
  courierOps,
  describeCluster,
  followingOps,
  requireCourierId,
  type FollowTerms,
} from '../../tasks/federation/index.js'
import { keyDocument, makeKeyRequest, writePublicFiles } from '../../tasks/provisioning/index.js'
import { proposeEach } from '../changes/propose-several.js'
import type { OpenSession } from '../command-module.js'
import { DryRunEnd } from '../dry-run.js'
import { exists } from '../../base/durable-files.js'
import { clusterOf, connectTo } from '../join/cluster-files.js'
import { findOrMakeKey } from '../join/find-or-make-key.js'
import { joinAsMember } from '../join/member.js'
import { keyFileOf } from '../joined-services.js'
import { hasCluster } from '../known-clusters.js'
import { CommandRoute, withoutViaVariable } from '../route.js'
import { following, type Session } from '../session.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'
import { approveAllLine } from '../standing/renew.js'
import { escapeLine, shellWord } from '../terminal-text.js'
import { followedFolder, onlyKeyIn } from './routes.js'
import { addTermOptions, termsIn, warnOfDrill, type FederationTermOptions } from './terms.js'

interface Options extends FederationTermOptions, TextOptions {
  readonly name?: string
  readonly out: string
  readonly courier: string
}

const strangersNamedMax = 10

type Invitation = MemberInvitation | ReaderInvitation

export function define(command: Command, open: OpenSession): void {
  addTextOptions(addTermOptions(command))
    .argument('<source>', 'the invitation of the cluster to follow; for an update, its name')
    .option('--name <name>', 'its name under /sys/federation/ (default: its own)')
    .option('--out <folder>', 'the folder of the courier, with its keys', 'courier')
    .option('--courier <id>', 'the id of the courier in this cluster', 'courier')
    .addHelpText('after', remarks)
    .action(async (source: string, options: Options) => {
      await follow(open(), source, options)
    })
}

const remarks = `
In the cluster to follow, somebody runs \`countersign invite NAME --kind service\`,
or \`invite --read-only\` if it is public. This command joins there, makes the
courier's folder, and proposes all that this cluster needs. Run it again to
continue, or to update the keys or the terms: what you do not give stays.`

async function follow(session: Session, source: string, options: Options): Promise<void> {
  const author = await session.author()
  const cluster = await session.cluster()
  const client = await session.client()
  await requireLevel(client, features.wholeImports)
  const folder = session.resolve(options.out)
  const invitation = isId(source) ? undefined : invitationIn(source, cluster)
  const away = awayFrom(session, invitation)
  const name =
    invitation === undefined ? source : (options.name ?? (await fetchName(away, invitation)))
  for (const [id, option] of [
    [name, '--name'],
    [options.courier, '--courier'],
  ] as const) {
    if (!isId(id))
      throw usage(`"${id}" is not a valid id.`, `Give ${option} one of a-z, 0-9 and "-".`)
  }
  const [write] = (await client.history(federationPath(name), { limit: 1 })).value
  const before = write && documentIn('federation', write)
  // Joining waits for people, so all that can be refused here is refused first.
  const terms = termsIn(options, before)
  const there = { ...away, directory: followedFolder(folder, name) }
  const sourceId = invitation ? clusterIdOf(invitation) : await clusterIdIn(there.directory)
  if (before !== undefined && before.clusterId !== sourceId)
    throw badInput(
      `Another cluster is followed as ${name}.`,
      'Give this one another name with --name.',
    )
  if (hasCluster(folder) && (await readClusterDirectory(folder)).clusterId !== cluster.clusterId)
    throw badInput(`${folder} has the files of another cluster.`, 'Name a new folder with --out.')
  requireCourierId(await readGovernance(client, cluster.genesis), options.courier)
  const keyFile = keyFileOf(folder, options.courier)
  const hadKey = await exists(keyFile)
  if (session.isDryRun && (invitation !== undefined || !hadKey)) {
    const text = `This would set up ${folder} for the courier from ${name}, and then propose what this cluster needs to follow it.`
    throw new DryRunEnd({ further: [text] })
  }
  const after = await joinAndDescribe(there, invitation, terms)

  const found = await readGovernance(client, cluster.genesis)
  const strangers = [...new Set(after.people.map(({ person }) => person))].filter(
    (id) => found.governed.person(id) === undefined,
  )
  if (strangers.length > 0) {
    session.output.warn(
      `nobody here has the id of ${firstFew(strangers, strangersNamedMax)} of ${name}. Under another id and key, a person could approve their own change`,
    )
  }
  const key = await prepareCourier({ ...away, directory: folder }, cluster, options.courier)
  const changes = [
    { title: `Add the courier ${options.courier}`, ops: courierOps(found, key) },
    {
      title: options.title ?? `Follow ${name}`,
      ops: followingOps([...found.governed.policies()], name, { before, after }),
    },
  ].filter(({ ops }) => ops.length > 0)
  const texts = definedFields({ reason: options.reason, ticket: session.options.ticket })
  const proposed = await proposeEach(session, changes, (change) =>
    composeChange(client, { ...change, ...texts, asserts: [], dependsOn: [] }, author),
  ).catch(async (thrown: unknown) => {
    if (!hadKey && (await wasNeverProposed(client, key))) await rm(keyFile, { force: true })
    throw thrown
  })
  const ids = proposed.map(({ changeId }) => changeId)
  if (ids.length === 0)
    session.output.result({ unchanged: true }, () => [
      `This cluster follows ${name} already. Nothing was proposed.`,
    ])
  session.output.note(
    ids.length > 1 && approveAllLine(session, ids),
    escapeLine(
      `Once that is active, run the courier: countersign federate --dir ${shellWord(options.out)} --yes`,
    ),
  )
}

async function clusterIdIn(followed: string): Promise<string> {
  if (hasCluster(followed)) return (await readClusterDirectory(followed)).clusterId
  throw badInput(
    `${followed} does not have the files of that cluster.`,
    "Copy the courier's folder from where it runs (under systemd: /etc/countersign/courier), and name it with --out. For a new courier, give an invitation.",
  )
}

/** False also if the nodes cannot tell, because a key that may get approved must stay. */
function wasNeverProposed(client: CountersignClient, { keyId }: PersonKey): Promise<boolean> {
  return client.listChanges({ prefix: `/sys/keys/${keyId}`, limit: 1 }).then(
    ({ value }) => value.length === 0,
    () => false,
  )
}

function invitationIn(text: string, own: ClusterDirectory): Invitation {
  const invitation = decodeInvitation(text)
  if (
    invitation.kind === 'founding' ||
    (invitation.kind === 'member' && !isForCourier(invitation))
  ) {
    throw badInput(
      'This invitation is not for a courier.',
      'In the cluster to follow, run `countersign invite NAME --kind service`.',
    )
  }
  if (clusterIdOf(invitation) !== own.clusterId) return invitation
  throw badInput(
    'This invitation is from this cluster itself.',
    'Name the following cluster with --dir or --cluster.',
  )
}

const isForCourier = ({ terms }: MemberInvitation): boolean =>
  terms.program?.kind === 'service' && !addsScopedService(terms)

const clusterIdOf = (invitation: Invitation): string =>
  invitation.kind === 'member' ? invitation.terms.clusterId : invitation.clusterId

/** The user's key, addresses and route are those of the own cluster, and must not reach the other one or the courier. */
function awayFrom(session: Session, invitation: Invitation | undefined): Session {
  const route = new CommandRoute(withoutViaVariable(session.environment), {})
  if (invitation !== undefined) route.choose({ ...invitation, clusterId: clusterIdOf(invitation) })
  const environment = following(route, session.environment)
  return { ...session, environment, route, options: { yes: true }, isFolderNamed: true }
}

async function fetchName({ route, timeoutMs }: Session, invitation: Invitation): Promise<string> {
  const { genesis } = await fetchPublicFiles(invitation, timeoutMs(), undefined, route.via)
  return unlessRefused(decodeGenesis(Buffer.from(genesis))).genesis.name
}

/** Makes the courier's folder for this cluster, or finds that of an earlier run. Returns the document of its key. */
async function prepareCourier(
  session: Session,
  cluster: ClusterDirectory,
  person: string,
): Promise<PersonKey> {
  const { directory, environment } = session
  const { clusterId, genesisBytes } = cluster
  const file = keyFileOf(directory, person)
  if (!hasCluster(directory) && !session.isDryRun) {
    const genesis = new TextDecoder().decode(genesisBytes)
    await writePublicFiles(directory, { ...cluster, genesis }, cluster)
  }
  if (!session.isDryRun) await makeSecretFolder(path.dirname(file))
  const { signer } = await findOrMakeKey(session, { person, file, isHuman: false })
  const holder = { clusterId, person, nowMs: environment.wallMs() }
  return keyDocument(await makeKeyRequest(holder, signer, ['propose']))
}

async function joinAndDescribe(
  there: Session,
  invitation: Invitation | undefined,
  terms: FollowTerms,
): Promise<FederatedCluster> {
  if (invitation?.kind === 'member') await joinAsMember(there, invitation, {})
  else if (invitation !== undefined) await clusterOf(there, invitation)
  const source = await readClusterDirectory(there.directory)
  there.route.choose(source)
  warnOfDrill(there.output, source)
  const member = await onlyKeyIn(there, source)
  const client = await connectTo(there, source, { proven: true, ...(member && { member }) })
  try {
    return await describeCluster(client, source, terms)
  } finally {
    client.close()
  }
}
