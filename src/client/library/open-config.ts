/** Opens the configuration of a service: checks its options, and finds its nodes, key and cache. */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDrillName } from '../../core/approval/index.js'
import { definedFields } from '../../base/defined-fields.js'
import { exists } from '../../base/durable-files.js'
import { CountersignError } from '../../base/errors.js'
import { badInput } from '../../base/failures.js'
import { workDone } from '../../base/work-done.js'
import { sha256Hex } from '../../core/signing/index.js'
import { openClient, type OpenedClient } from '../api/client.js'
import { Upstreams } from '../api/follow/index.js'
import { readClusterDirectory, type ReadAs } from '../api/index.js'
import { cacheFolderOf, listJoinedServices, makeCacheFolder } from '../api/joined-folder.js'
import { OpenedSecrets, Values } from '../replica/index.js'
import { checkPrefixes } from '../../domain/formats/settings/several-prefixes.js'
import { CacheFile } from './cache-file.js'
import { LiveConfig, warn, type Config } from './config.js'
import { checkReplicaOptions, reportKeyOf } from './replica-options.js'
import { LibraryProgram } from './service.js'
import type { ConfigOptions, Role, ReplicaOptions } from './types.js'
import { ReplicaSource } from './replica-source.js'

export type { ClusterPlace, ConfigOptions, ReplicaOptions } from './types.js'
export type { ReplicaSource }

/**
 * Resolves with the current values, or with the cached ones if no node or edge answers in time. Without a cache it
 * then rejects with the cause (UNREACHABLE, UNPROVEN ...). It rejects with VALUES_REFUSED if `validate` accepts neither
 * the current nor any earlier values. With `report`, it waits instead if `validate` only misses values that are not set.
 */
export async function openConfig(asked: ConfigOptions): Promise<Config> {
  if (typeof asked.cluster !== 'string' && !asked.trust && asked.trust !== false) {
    throw badInput(
      '`addresses` needs `trust`, with which the values are verified.',
      "Add `trust: { genesis }` with the content of the cluster's genesis.json. `trust: false` takes the values unverified.",
    )
  }
  const joined = await findJoined(asked)
  const { keyFile, identity } = joined === undefined ? {} : await ownKeysIfPrivate(joined)
  const options = { ...asked, ...definedFields({ identity: asked.identity ?? identity }) }
  const { cacheDir = joined && (await usualCacheOf(joined)) } = options
  const secrets = new OpenedSecrets(options.identity ?? '')
  const config = new LiveConfig(options.prefix ?? '/', new Values(), secrets)
  const role: Role = { listener: config, secrets, healthChanged: () => service.noteHealth() }
  // JavaScript may pass a version as a number, which must not cost the reports.
  const given: unknown = options.artifact ?? process.env['COUNTERSIGN_ARTIFACT']
  const artifact = typeof given === 'string' || typeof given === 'number' ? String(given) : ''
  const source = await openReplica(
    { ...options, artifact, ...definedFields({ cacheDir }) },
    role,
    keyFile,
  )
  const service = new LibraryProgram({ options, config, secrets, source })
  config.followedBy(service)
  await service.start()
  workDone('start of a unit')
  return config
}

/** With `supervised`, a key that the cluster refuses is an error, where a service would go on with fewer values. */
export async function openReplica(
  options: ReplicaOptions,
  role: Role,
  usualKeyFile?: string,
): Promise<ReplicaSource> {
  const { prefix = '/', service, cacheDir } = options
  const prefixes = [prefix].flat()
  checkPrefixes(prefixes)
  // Without a `reader`, staged rollouts treat the whole service as one replica, as the nodes do.
  const reader = options.reader ?? (service === undefined ? undefined : { unit: service })
  if (role.supervised?.isUnnamed !== true)
    checkReplicaOptions({ ...options, ...(reader && { reader }) })
  const upstreams = await upstreamsOf(options)
  const trust = options.trust === false ? undefined : (options.trust ?? upstreams.trust)
  if (options.revertAfterMs !== undefined && trust === undefined) {
    const message =
      '`revertAfterMs` needs `trust`, because only a receipt shows that a change is a rollback.'
    throw new CountersignError('INPUT_INVALID', message)
  }
  const key = await reportKeyOf(options, trust, usualKeyFile)
  const cluster = [hashOf(trust?.genesis), hashOf(trust?.policy)]
  // A cache written during a restore drill must not be used in production.
  const drills = (trust?.restores ?? []).filter(isDrillName)
  const owner = {
    unit: [...cluster, JSON.stringify(reader ?? ''), ...drills],
    service: [...cluster, service ?? key?.person ?? JSON.stringify(reader ?? ''), ...drills],
  }
  const cache = cacheDir === undefined ? null : new CacheFile(cacheDir, prefixes, owner)
  const found =
    (await cache
      ?.readForStart(role.supervised?.readBefore)
      .catch((thrown: unknown) => CountersignError.from(thrown))) ?? null
  const kept = found instanceof CountersignError ? null : found
  const dial = (notCounted: NonNullable<ReadAs['notCounted']>): OpenedClient =>
    openClient({
      ...upstreams.place,
      // A stale first read is fine, because a watch follows. Edges serve local reads only.
      local: true,
      ...(trust && { trust }),
      ...(reader && { reader }),
      ...(key && { readAs: { ...key, notCounted, isRequired: role.supervised !== undefined } }),
    })
  const aside = openClient(upstreams.place)
  const parts = { options, role, prefixes, reader, key, cache, kept, dial, aside }
  const source = new ReplicaSource({ ...parts, upstreams, trust })
  if (found instanceof CountersignError) role.listener.problem(found)
  try {
    await source.connect()
    return source
  } catch (thrown) {
    if (found instanceof CountersignError) warn(found.message)
    await source.close()
    throw thrown
  }
}

interface Joined {
  readonly folder: string
  readonly id: string
}

async function findJoined({ cluster, service }: ConfigOptions): Promise<Joined | undefined> {
  if (typeof cluster !== 'string') return undefined
  const joined = await listJoinedServices(cluster).catch(() => [])
  const id = joined.find((one) => (service === undefined ? joined.length === 1 : one === service))
  return id === undefined ? undefined : { folder: cluster, id }
}

/** The folder is taken also if it cannot be written, because the service then hears why it has no cache. */
async function usualCacheOf({ folder, id }: Joined): Promise<string> {
  await makeCacheFolder(cacheFolderOf(folder, id))
  return cacheFolderOf(folder, id)
}

/**
 * In an open cluster, a program that names no key must go on without one. Only genesis decides, because the cache belongs
 * to the key's owner, and a start without the cluster must find the same cache.
 */
async function ownKeysIfPrivate({
  folder,
  id,
}: Joined): Promise<{ readonly keyFile?: string; readonly identity?: string }> {
  const { genesis } = await readClusterDirectory(folder)
  if (genesis.readers === undefined) return {}
  const keyFile = join(folder, 'people', `${id}.key.pem`)
  const identityFile = join(folder, 'sealed', `${id}.identity`)
  const identity = await readFile(identityFile, 'utf8').catch(() => undefined)
  return { ...((await exists(keyFile)) && { keyFile }), ...definedFields({ identity }) }
}

async function upstreamsOf({ cluster, cacheDir, via }: ReplicaOptions): Promise<Upstreams> {
  if (cluster instanceof Upstreams) return cluster
  const files = cacheDir === undefined ? [] : [join(cacheDir, 'nodes.json')]
  if (typeof cluster !== 'string') {
    return new Upstreams({ addresses: cluster.addresses, ca: cluster.ca, files, via })
  }
  const folder = await readClusterDirectory(cluster)
  return new Upstreams({ folder, ca: folder.caNow, files, via })
}

function hashOf(file: Uint8Array | string | undefined): string {
  return file === undefined ? '' : sha256Hex(Buffer.from(file))
}
