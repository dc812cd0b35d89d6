/** The cluster folder of somebody who joins a running cluster. */
import { type AsyncSigner } from '../../core/signing/index.js'
import path from 'node:path'
import { decodeGenesis } from '../../core/approval/index.js'
import { badInput, unlessRefused } from '../../base/failures.js'
import {
  type ReadAs,
  fetchPublicFiles,
  readClusterDirectory,
  type ClusterDirectory,
  type CountersignClient,
} from '../../client/api/index.js'
import type { MemberInvitation, ReaderInvitation } from '../../client/api/invitations/index.js'
import { writePublicFiles } from '../../tasks/provisioning/index.js'
import {
  folderForNewCluster,
  hasCluster,
  knownClusters,
  rememberAndWarn,
} from '../known-clusters.js'
import { findCluster } from '../find-cluster.js'
import { LearnedNodes } from '../learned-nodes.js'
import type { Session } from '../session.js'
import { escapeLine, shellWord, shortPath } from '../terminal-text.js'

/** An invitation never replaces the CA or the addresses of a cluster that this user already has. */
export async function clusterOf(
  session: Session,
  invitation: MemberInvitation | ReaderInvitation,
): Promise<ClusterDirectory> {
  const { clusterId } = invitation.kind === 'member' ? invitation.terms : invitation
  const folderFor = (name: string): string =>
    session.isFolderNamed
      ? session.directory
      : folderForNewCluster(session.environment, name, clusterId)
  let folder = folderFor(clusterId)
  let isNew = false
  if (!hasCluster(folder)) {
    const files = await fetchPublicFiles(
      invitation,
      session.timeoutMs(),
      session.options.address,
      session.route.via,
    )
    const decoded = unlessRefused(decodeGenesis(Buffer.from(files.genesis)))
    folder = folderFor(decoded.genesis.name)
    const { nodes, restores } = invitation
    isNew = !hasCluster(folder)
    if (isNew) await writePublicFiles(folder, { ...files, nodes, restores }, decoded)
  }
  const cluster = await readClusterDirectory(folder)
  if (cluster.clusterId !== clusterId) {
    throw badInput(`${folder} has the files of another cluster.`, 'Name a new folder with --dir.')
  }
  if (!isNew && invitation.kind === 'reader') {
    const file = escapeLine(path.join(folder, 'cluster.json'))
    session.output.note(
      `The files were here already, and are unchanged. To fetch them again, first delete ${file}`,
    )
  }
  return new LearnedNodes(session.environment, cluster).cluster
}

/**
 * Adds the cluster to the user's list, and returns the option with which later commands find it. A folder that is named
 * for a program is not listed, because the user's own commands would then have two clusters to choose from.
 */
export function listCluster(
  session: Session,
  { name, directory }: ClusterDirectory,
  human?: string,
): string {
  const { environment, isFolderNamed } = session
  const before = knownClusters(environment).find(({ folder }) => folder === directory)
  const listed =
    human === undefined && isFolderNamed
      ? undefined
      : rememberAndWarn(session, name, directory, before?.person ?? human)
  if (listed === undefined) return ` --dir ${shellWord(shortPath(environment, directory))}`
  // A cluster folder here or above comes before the user's list.
  const variables = { ...environment.variables, COUNTERSIGN_CLUSTER: '' }
  const found = findCluster({ ...environment, variables }, {}, 'search')
  const isClear = found.directory === directory && knownClusters(environment).length === 1
  return isClear ? '' : ` --cluster ${listed}`
}

/** Somebody whose key is registered by now, and who needs it to read a private cluster. */
export type JoiningMember = Pick<ReadAs<AsyncSigner>, 'person' | 'signer'>

export function connectTo(
  session: Session,
  { nodes, caNow, genesisBytes, restores, clusterId }: ClusterDirectory,
  { proven = false, member }: { readonly proven?: boolean; readonly member?: JoiningMember } = {},
): Promise<CountersignClient> {
  return session.environment.connect({
    addresses: session.options.address ?? nodes.map((node) => node.client),
    ca: caNow,
    ...(proven && { trust: { genesis: genesisBytes, restores } }),
    ...(member && { readAsIfPrivate: () => Promise.resolve({ clusterId, ...member }) }),
    deadlineMs: session.timeoutMs(),
  })
}
