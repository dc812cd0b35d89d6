/** Collects what replicas and edges have stored: in the places that `--cache` names, and in this machine's folders of the cluster. */
import { readdir } from 'node:fs/promises'
import path from 'node:path'
import { messageOf } from '../../base/errors.js'
import { pushAll } from '../../base/lists.js'
import { readClusterDirectory, type ClusterDirectory } from '../../client/api/index.js'
import { cacheFolderOf } from '../../client/api/joined-folder.js'
import { isDataFolder, readDataFolder } from '../../daemons/edge/index.js'
import { readCaches } from '../../daemons/file-agent/index.js'
import type { HeldValues } from '../../tasks/backups/index.js'
import { knownClusters } from '../known-clusters.js'
import type { Session } from '../session.js'
import { stateFolderOf } from '../state-folder.js'
import { escapeLine } from '../terminal-text.js'

/** A named place that cannot be read is an error. One that was only found must not stop a restore. */
export async function collectHeldValues(
  session: Session,
  named: readonly string[],
): Promise<readonly HeldValues[]> {
  const cluster = await session.cluster()
  const all: HeldValues[] = []
  for (const place of named) pushAll(all, await readPlace(session.resolve(place), cluster))
  for (const place of await findPlaces(session, cluster)) {
    const found = await readPlace(place, cluster).catch((thrown: unknown) => {
      session.output.warn(`Not compared: ${escapeLine(messageOf(thrown))}`)
      return []
    })
    for (const held of found)
      if (all.every((one) => one.place !== held.place)) all.push({ ...held, isFound: true })
  }
  return all
}

async function readPlace(place: string, cluster: ClusterDirectory): Promise<readonly HeldValues[]> {
  return (await isDataFolder(place)) ? [await readDataFolder(place, cluster)] : readCaches(place)
}

async function findPlaces(session: Session, own: ClusterDirectory): Promise<readonly string[]> {
  const folders = new Set([own.directory])
  for (const { folder } of knownClusters(session.environment)) {
    const other = await readClusterDirectory(folder).catch(() => undefined)
    if (other?.clusterId === own.clusterId) folders.add(folder)
  }
  const state = await stateFolderOf(session)
  if (state !== undefined) folders.add(state)
  const places: string[] = []
  for (const folder of folders) {
    const services = await readdir(cacheFolderOf(folder, '')).catch(() => [])
    for (const id of services) places.push(cacheFolderOf(folder, id))
    const edge = path.join(folder, 'edge')
    if (await isDataFolder(edge)) places.push(edge)
  }
  return places
}
