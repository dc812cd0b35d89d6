/**
 * A new node takes over the shared settings of the others, once (docs/operating/install.md#settings-of-a-new-node). They
 * hold secrets, so they travel only between members. Most members must give a setting alike, so that one cannot plant a
 * webhook that outlives it.
 */
import { readFile, rm } from 'node:fs/promises'
import path from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { messageOf } from '../../base/errors.js'
import { groupedBy } from '../../base/grouped-by.js'
import { keepOutOfGit } from '../../base/out-of-git.js'
import { replaceFile } from '../../base/replace-file.js'
import { decodeLeniently, jsonBytes } from '../../base/text.js'
import { isObject, listOf, membersOf } from '../../base/unknown-json.js'
import {
  environmentName,
  loadNodeConfig,
  settingOf,
  sharedKeys,
  sharedSettingsOf,
  valueAt,
  type NodeConfig,
  type SettingKey,
} from '../node/config/index.js'
import { readKeyFile } from '../../core/signing/key-file.js'
import { callerIdentityOf, createPeers, signSettingsQuestion } from '../node/index.js'
import type { Peers } from '../node/ports/index.js'

type Environment = Readonly<Record<string, string | undefined>>

/** By key. In place of the name of a secret's file, it has the file's text. */
type Offer = Readonly<Record<string, unknown>>

/** The page's port needs a certificate for this machine, and would serve plain HTTP without it. */
const pageKeys: readonly SettingKey[] = [
  'listen.page',
  'tls.pageCertificateFile',
  'tls.pageKeyFile',
]
const inheritedKeys = sharedKeys.filter((key) => !pageKeys.includes(key))

/** A follower applies the change that adds this node a moment after the leader. */
const asking = { rounds: 4, pauseMs: 500 }

/** Leaves out what variables set, as in a pod: a copy in a file would outlast the variable. */
export async function offerSettings(
  config: NodeConfig,
  environment: Environment,
): Promise<Uint8Array> {
  const offer: Record<string, unknown> = {}
  for (const [key, value] of sharedSettingsOf(config)) {
    if (!inheritedKeys.includes(key) || environment[environmentName(key)] !== undefined) continue
    offer[key] = await mapSecrets(key, value, (file) => readFile(file, 'utf8'))
  }
  return Buffer.from(JSON.stringify(offer))
}

export type Inheritance =
  | { readonly kind: 'taken'; readonly keys: readonly SettingKey[] }
  | { readonly kind: 'postponed'; readonly why: string }

/** Rewrites `file`. It never throws, because a node that lacks settings is better than none, and `status` names it. */
export async function inheritSettings(
  file: string,
  config: NodeConfig,
  environment: Environment,
): Promise<Inheritance> {
  try {
    const { offers, needed } = await askMembers(config)
    if (offers.length < needed)
      return { kind: 'postponed', why: `${offers.length} members answered, and ${needed} must` }
    const keys = await writeSettings(file, agreedSettings(offers, needed), environment)
    return { kind: 'taken', keys }
  } catch (thrown) {
    return { kind: 'postponed', why: messageOf(thrown) }
  }
}

async function askMembers(
  config: NodeConfig,
): Promise<{ readonly offers: readonly Offer[]; readonly needed: number }> {
  const others = config.members
    .filter(({ id }) => id !== config.nodeId)
    .map((member) => ({ ...member, address: config.peers[member.id] ?? member.address }))
  const needed = Math.floor(others.length / 2) + 1
  const identity = await callerIdentityOf(config)
  const nodeKey = await readKeyFile(config.nodeKeyFile)
  const ask = (to: string): Promise<Offer> =>
    fetchOffer(peers, to, signSettingsQuestion({ clusterId: identity.clusterId, to }, nodeKey))
  // It is never started, so it opens no port and no stream.
  const peers = createPeers({
    ...identity,
    listen: config.listen.peer,
    peers: others,
    electionTimeoutMs: config.raft.electionTicksMin * config.raft.tickMs,
    random: Math.random,
  })
  for (let round = 1; ; round++) {
    const answers = await Promise.allSettled(others.map(({ id }) => ask(id)))
    const offers = answers.flatMap((one) => (one.status === 'fulfilled' ? [one.value] : []))
    // If none answers, this node is not a member yet.
    if (offers.length >= needed || offers.length === 0 || round === asking.rounds)
      return { offers, needed }
    await pause(asking.pauseMs)
  }
}

async function fetchOffer(peers: Peers, id: string, signature: Uint8Array): Promise<Offer> {
  for await (const answer of peers.fetch(id, { kind: 'settings', signature })) {
    if (answer.kind === 'part') return membersOf(JSON.parse(decodeLeniently(answer.part)))
  }
  throw new Error(`${id} has sent no settings.`)
}

/** Lists are compared entry by entry. */
export function agreedSettings(
  offers: readonly Offer[],
  needed: number,
): ReadonlyMap<SettingKey, unknown> {
  const agreed = new Map<SettingKey, unknown>()
  for (const key of inheritedKeys) {
    const isList = settingOf(key).type === 'array'
    const texts = offers.flatMap(({ [key]: value }) =>
      value === undefined ? [] : [...new Set((isList ? listOf(value) : [value]).map(sortedText))],
    )
    const values = [...groupedBy(texts, (text) => text)]
      .filter(([, same]) => same.length >= needed)
      .map(([text]): unknown => JSON.parse(text))
    if (values.length > 0) agreed.set(key, isList ? values : values[0])
  }
  return agreed
}

/** People write the fields of an entry in any order. */
function sortedText(value: unknown): string {
  return JSON.stringify(value, (_name, inner: unknown) =>
    isObject(inner)
      ? Object.fromEntries(Object.entries(inner).sort(([a], [b]) => (a < b ? -1 : 1)))
      : inner,
  )
}

/** What the file already says stays. Returns the keys that were added. */
async function writeSettings(
  file: string,
  agreed: ReadonlyMap<SettingKey, unknown>,
  environment: Environment,
): Promise<readonly SettingKey[]> {
  const text = decodeLeniently(jsonBytes(await readFile(file)))
  const sections: Record<string, unknown> = { ...membersOf(JSON.parse(text)), inherit: undefined }
  const added = [...agreed].filter(
    ([key]) => (sections[key] ?? valueAt(sections, key)) === undefined,
  )
  for (const [key, offered] of added) {
    const value = await mapSecrets(key, offered, async (secret, at) => {
      const name = `inherited-${key}-${at + 1}.secret`
      await writeSecret(path.join(path.dirname(file), name), secret)
      return name
    })
    const [first = '', second] = key.split('.')
    sections[first] =
      second === undefined ? value : { ...membersOf(sections[first]), [second]: value }
  }
  const merged = `${JSON.stringify(sections, null, 2)}\n`
  // The result must load before it replaces a file that does.
  const draft = `${file}.inherited`
  try {
    await replaceFile(draft, merged, 0o600)
    await loadNodeConfig({ file: draft, environment })
  } finally {
    await rm(draft, { force: true })
  }
  // The URL of a chat's webhook is a secret.
  await replaceFile(file, merged, agreed.has('webhooks') ? 0o600 : undefined)
  return added.map(([key]) => key)
}

async function writeSecret(file: string, secret: string): Promise<void> {
  await keepOutOfGit(file)
  await replaceFile(file, secret, 0o600)
}

/** Replaces each text of a setting that stands for the file of a secret. `at` is the place of its entry in a list. */
async function mapSecrets(
  key: SettingKey,
  value: unknown,
  replace: (text: string, at: number) => Promise<string>,
): Promise<unknown> {
  if (settingOf(key).isPath && typeof value === 'string') return replace(value, 0)
  if (!Array.isArray(value)) return value
  const entries: unknown[] = []
  for (const [at, entry] of listOf(value).entries()) {
    const { secretFile } = membersOf(entry)
    if (typeof secretFile !== 'string') entries.push(entry)
    else entries.push({ ...membersOf(entry), secretFile: await replace(secretFile, at) })
  }
  return entries
}
