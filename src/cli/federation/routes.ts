import { existsSync, readdirSync } from 'node:fs'
import path from 'node:path'
import { readClusterDirectory, type ClusterDirectory, type ReadAs } from '../../client/api/index.js'
import { usage } from '../../base/failures.js'
import { hasCluster } from '../known-clusters.js'
import { peopleWithKeys, readSigner } from '../local-files.js'
import { rememberedVia } from '../route.js'
import type { Session } from '../session.js'
import type { FederationRoute } from '../../tasks/federation/index.js'

export const routeHelp =
  'NAME=FOLDER: its name under /sys/federation/, and the folder with its public files (default: those that `federation follow` has put into the folder)'

const followedName = 'followed'

/** Where a courier's folder has the files of a followed cluster. */
export const followedFolder = (folder: string, name: string): string =>
  path.join(folder, followedName, name)

/** Connects to the followed clusters. `eu=../eu/.countersign` names a federation document and a cluster folder. */
export async function openRoutes(
  session: Session,
  texts: readonly string[],
): Promise<readonly FederationRoute[]> {
  const here = await session.client()
  const { clusterId } = await session.cluster()
  return Promise.all(
    texts.map(async (text) => {
      const at = text.indexOf('=')
      if (at < 1)
        throw usage(
          `"${text}" is not of the form NAME=FOLDER.`,
          'Write it like eu=../eu/.countersign.',
        )
      const known = await readClusterDirectory(session.resolve(text.slice(at + 1)))
      const there = await session.environment.connect({
        addresses: known.nodes.map(({ client }) => client),
        ca: known.caNow,
        via: rememberedVia(session.environment, known),
        deadlineMs: session.timeoutMs(),
        readAsIfPrivate: () => onlyKeyIn(session, known),
      })
      return { name: text.slice(0, at), clusterId, sourceId: known.clusterId, here, there }
    }),
  )
}

/**
 * Returns the given routes, or else those in the courier's folder. Call it before anything reads that folder, because a
 * missing one would be taken for that of somebody who has yet to join.
 */
export function chooseRoutes(session: Session, given: readonly string[]): readonly string[] {
  if (given.length > 0) return given
  const folder = session.directory
  const parent = path.join(folder, followedName)
  const names = (existsSync(parent) ? readdirSync(parent) : []).filter((name) =>
    hasCluster(followedFolder(folder, name)),
  )
  if (names.length > 0) return names.sort().map((name) => `${name}=${followedFolder(folder, name)}`)
  throw usage(
    `${folder} is not the folder of a courier.`,
    'Run this where the courier runs, with its --dir (under systemd: /etc/countersign/courier). Or name the followed cluster and your folder of it as NAME=FOLDER.',
  )
}

/** The courier has joined a private cluster in that folder, so its key is there. */
export async function onlyKeyIn(
  { environment }: Session,
  { directory, clusterId }: ClusterDirectory,
): Promise<ReadAs | undefined> {
  const folder = path.join(directory, 'people')
  const [person, ...others] = peopleWithKeys(folder)
  if (person === undefined || others.length > 0) return undefined
  const file = path.join(folder, `${person}.key.pem`)
  return { clusterId, person, signer: await readSigner(environment, { person, file }) }
}
