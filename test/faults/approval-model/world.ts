/** The people, paths and globs of all histories. They are few and alike, so that features meet by chance. */
import { mark } from './model/secrecy.js'
import type { Json } from './model/terms.js'

export const humans = ['alice', 'bob', 'carol', 'dave', 'mallory']
export const detectors = ['detector-1', 'detector-2', 'detector-3']

/** A service with a scope. It joins during a history, because genesis cannot have one. */
export const scopedService = 'till'

/** These services have a scope and a trial key. They join only the histories of `--trials`. */
export const tryingServices = ['fryer', 'oven']

export const groups: Readonly<Record<string, readonly string[]>> = {
  operators: humans,
  leads: ['alice', 'bob', 'carol'],
  oncall: ['carol', 'dave', 'mallory'],
  detectors,
  reporters: ['reporter'],
  couriers: ['courier'],
}

const provider = { issuer: 'https://login.example', clientId: 'countersign' }

/** The second only spells out a default of the first. Each of the others differs from it in one field. */
export const providers = [
  provider,
  { ...provider, groupsClaim: 'groups' },
  { ...provider, groupsClaim: 'roles' },
  { ...provider, clientId: 'wiki' },
  { ...provider, issuer: 'https://other.example' },
] as const

/** One has the name of a group of the cluster, whose rights it must not get. */
export const loginGroups = ['engineering', 'leads', 'sales']

export const shopPaths = [
  '/prod/shop/db',
  '/prod/shop/db/port',
  '/prod/shop/db/host',
  `/prod/shop/db/${mark(0)}`,
  '/prod/shop/db.port',
  '/prod/shop/DB_HOST',
  '/prod/shop/db~3Aport',
  '/prod/shop/timeout',
  '/prod/shop/admin/user',
  '/prod/shop-admin/user',
  '/prod/shop-db/port',
]

export const deployment = `/deployments/shop/prod/sha256-${'ab'.repeat(32)}`
export const otherPaths = ['/sandbox/a', '/sandbox/b', '/staging/shop/timeout', deployment]
export const layoutFolders = ['/prod', '/prod/shop', '/prod/shop/db']
export const tops = ['/prod', '/sandbox', '/staging', '/deployments']

export const globs = [
  '/prod/**',
  '/prod/shop/**',
  '/prod/shop/*',
  '/prod/shop/db/**',
  '/prod/shop/db/*',
  '/prod/shop/db/port',
  '/prod/shop/db',
  '/prod/shop/db.port',
  '/prod/*/db/**',
  '/prod/**/port',
  '/prod/shop/time*',
  '/prod/shop-admin/**',
  '/prod/shop/~layout',
  '/sandbox/**',
  '/staging/**',
  '/deployments/**',
]

/** Each path has one secret, because sealing and opening cost more than a whole history. */
export const secretAt = (path: string): Json =>
  path.endsWith('/db') ? { port: 'secret' } : 'secret'

/** What the other cluster has activated. */
export const valueFromAbroad = 'from eu'
export const tracker = 'https://tracker.example/'

/** The public keys that a service can have for its secrets. */
export const recipients = [
  'age1ez6kevgszaw0h97fwyvhc7cvwqswm9ak36hmstc6vurt72n7r4gsqe7n9e',
  'age1k8q5nwq05q577s289z5ctyv9uhna42lqwn8crsxthhqt0czklazse9vss3',
] as const
