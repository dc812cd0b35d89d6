import { readFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import type { Logger } from 'pino'
import { decodeGenesis, type Genesis } from '../../../core/approval/index.js'
import {
  checkExpiry,
  dayMs,
  ReloadingIdentity,
  issuerOf,
  summaryOf,
  certificatesOrNone,
  type CertificateIdentity,
  type KnownCertificate,
  type LiveIdentity,
  type ReloadResult,
} from '../../../base/certificates.js'
import { CountersignError, messageOf, systemCodeOf } from '../../../base/errors.js'
import { jsonBytes, decodeLeniently } from '../../../base/text.js'
import type { NodeId } from '../../../core/raft/index.js'
import { decodePublicKey, rawPublicKey, type Signer } from '../../../core/signing/index.js'
import { readKeyFile } from '../../../core/signing/key-file.js'
import type { AuditFacts } from '../../../core/state-machine/index.js'
import type { NodeConfig } from '../config/index.js'
import type { CertificateFacts, Clock, PeerLink, PeerMember } from '../ports/index.js'

export interface Self {
  readonly id: string
  readonly incarnation: string
  /** SPKI DER in base64; null if the configuration does not list this node's key. */
  readonly nodeKey: string | null
}

/** Throws CONFIG_INVALID if the node is neither in genesis nor configured to join. */
export function findSelf(genesis: Genesis, config: NodeConfig): Self {
  const founder = genesis.nodes.find(({ id }) => id === config.nodeId)
  if (founder !== undefined) return founder
  if (config.join && config.incarnation !== undefined) {
    const listed = config.members.find(({ id }) => id === config.nodeId)
    const { nodeId: id, incarnation } = config
    return { id, incarnation, nodeKey: listed?.nodeKey ?? null }
  }
  const founders = genesis.nodes.map(({ id }) => id)
  throw new CountersignError(
    'CONFIG_INVALID',
    `\`nodeId\` is ${config.nodeId}, but the genesis file lists only ${founders.join(', ')}. ` +
      'A node that is added later needs `join` and `incarnation` in its configuration. `countersign node add` writes both.',
    { details: { key: 'nodeId', founders } },
  )
}

/** Throws KEY_FILE if the file does not hold the registered key. */
export async function readNodeKey(file: string, self: Self): Promise<Signer> {
  const signer = await readKeyFile(file)
  if (self.nodeKey === null) return signer
  const expected = decodePublicKey(self.nodeKey)
  if (expected.kind === 'ok' && expected.keyId === signer.keyId) return signer
  throw new CountersignError('KEY_FILE', `${file} is not the node key registered for ${self.id}.`, {
    details: { file },
  })
}

export function knownMembers(genesis: Genesis, config: NodeConfig): readonly PeerMember[] {
  const all = [...genesis.nodes, ...config.members].map(({ id, address, incarnation }) => ({
    id,
    address: config.peers[id] ?? address,
    incarnation,
  }))
  return [...new Map(all.map((member) => [member.id, member])).values()]
}

/** Throws CONFIG_INVALID or GENESIS_INVALID. */
export async function readGenesis(
  file: string,
): Promise<{ readonly genesis: Genesis; readonly clusterId: string }> {
  const decoded = decodeGenesis(jsonBytes(await readConfigured(file, 'genesisFile')))
  if (decoded.kind === 'refused') {
    throw new CountersignError('GENESIS_INVALID', `${file}: ${decoded.refusal.message}`, {
      details: { file, ...decoded.refusal.details },
    })
  }
  return decoded
}

export async function readTls(config: NodeConfig): Promise<CertificateIdentity> {
  const read = (key: 'caFile' | 'certificateFile' | 'keyFile'): Promise<string> =>
    readConfigured(config.tls[key], `tls.${key}`).then(decodeLeniently)
  const [ca, certificate, key] = await Promise.all([
    read('caFile'),
    read('certificateFile'),
    read('keyFile'),
  ])
  return { ca, certificate, key }
}

/** `key` is the configuration key that names the file. Throws CONFIG_INVALID. */
export async function readConfigured(file: string, key: string): Promise<Buffer> {
  try {
    return await readFile(file)
  } catch (cause) {
    throw new CountersignError(
      'CONFIG_INVALID',
      `\`${key}\`: ${file} cannot be read: ${messageOf(cause)}.`,
      { details: { key, file }, cause },
    )
  }
}

export interface AuditKeys {
  /** Signs checkpoints in the name of the log. */
  readonly log: Signer
  readonly cosigner: Signer
}

export interface AuditKeyFiles {
  readonly log: string
  readonly cosigner: string
  /** Null if a file at its default path is missing. Older builds did not create these keys. */
  readonly keys: AuditKeys | null
}

type Configured = Pick<NodeConfig, 'nodeKeyFile' | 'logKeyFile' | 'cosignerKeyFile'>

/** Throws KEY_FILE. */
export async function readAuditKeys(config: Configured): Promise<AuditKeyFiles> {
  const folder = dirname(config.nodeKeyFile)
  const log = config.logKeyFile ?? join(folder, 'log.key.pem')
  const cosigner = config.cosignerKeyFile ?? join(folder, 'cosigner.key.pem')
  const logKey = await readKey(log, config.logKeyFile === undefined)
  const cosignerKey = await readKey(cosigner, config.cosignerKeyFile === undefined)
  const keys = logKey && cosignerKey && { log: logKey, cosigner: cosignerKey }
  return { log, cosigner, keys }
}

/** Throws KEY_FILE if the cluster has registered different audit keys for this node. */
export function requireKnownKeys(
  files: AuditKeyFiles,
  node: NodeId,
  facts: Pick<AuditFacts, 'keys'> | null,
): void {
  const known = facts?.keys.find((each) => each.node === node)
  if (files.keys === null || known === undefined) return
  for (const what of ['log', 'cosigner'] as const) {
    if (isKeyOf(files.keys[what], known[`${what}Key`])) continue
    const file = files[what]
    const message = `${file} is not the ${what} key registered for ${node}.`
    throw new CountersignError('KEY_FILE', message, { details: { file } })
  }
}

/** `publicKey` is a raw key. */
export function isKeyOf({ publicKeySpki }: Signer, publicKey: Uint8Array): boolean {
  const own = rawPublicKey(publicKeySpki)
  return own !== null && Buffer.compare(own, publicKey) === 0
}

/** Returns null if the file is missing and `mayBeMissing`. Throws KEY_FILE. */
export async function readKey(file: string, mayBeMissing: boolean): Promise<Signer | null> {
  try {
    return await readKeyFile(file)
  } catch (thrown) {
    if (mayBeMissing && isMissing(thrown)) return null
    throw thrown
  }
}

function isMissing(thrown: unknown): boolean {
  const cause = thrown instanceof Error ? thrown.cause : null
  return systemCodeOf(cause) === 'ENOENT'
}

const warnEveryMs = dayMs
const checkEveryMs = 60_000

interface OwnCertificatesOptions {
  readonly config: Pick<NodeConfig, 'nodeId' | 'tls'>
  /** The content of the TLS files at startup. */
  readonly first: CertificateIdentity
  readonly clock: Clock
  readonly log: Pick<Logger, 'info' | 'warn'>
}

/** Reloads this node's TLS files while it runs, and warns before its own or its peers' certificates expire. */
export class OwnCertificates {
  readonly #options: OwnCertificatesOptions
  readonly #followed: ReloadingIdentity
  /** Caches the parsed files, because status is requested often. */
  #own: { readonly of: string; readonly known: readonly KnownCertificate[] } = { of: '', known: [] }
  #links: () => readonly PeerLink[] = () => []
  #warned: { readonly names: string; readonly atMs: number } | null = null
  #cancel: () => void = () => undefined

  constructor(options: OwnCertificatesOptions) {
    const { config, first, clock, log } = options
    const { caFile, certificateFile, keyFile } = config.tls
    this.#options = options
    this.#followed = new ReloadingIdentity({
      first,
      log,
      name: `${config.nodeId}.node`,
      files: { ca: caFile, certificate: certificateFile, key: keyFile },
      wallMs: () => clock.wallMs(),
    })
  }

  /** The current TLS identity, for servers and outgoing connections. */
  get identity(): LiveIdentity {
    return this.#followed
  }

  start(): void {
    this.#followed.start()
    this.#warnOfExpiry()
  }

  /** Includes the peers' certificates in later warnings. */
  withPeers(links: () => readonly PeerLink[]): void {
    this.#links = links
  }

  stop(): void {
    this.#followed.stop()
    this.#cancel()
  }

  reload(): Promise<ReloadResult> {
    return this.#followed.reload()
  }

  facts(links: readonly PeerLink[]): readonly CertificateFacts[] {
    const { config, clock } = this.#options
    const { ca, certificate } = this.#followed
    const of = `${ca}\n${certificate}`
    if (this.#own.of !== of) {
      this.#own = { of, known: ownCertificates(config.nodeId, this.#followed) }
    }
    return checkExpiry([...this.#own.known, ...peersOf(links)], clock.wallMs())
  }

  /** Logs one warning a day for all expiring certificates, and another when that set changes. */
  #warnOfExpiry(): void {
    const { clock, log } = this.#options
    this.#cancel = clock.after(checkEveryMs, () => {
      this.#warnOfExpiry()
    })
    const ending = this.facts(this.#links()).filter(({ problem }) => problem !== null)
    const names = ending.map(({ name }) => name).join(' ')
    const nowMs = clock.monotonicMs()
    if (names === '') this.#warned = null
    if (names === '' || (this.#warned?.names === names && nowMs - this.#warned.atMs < warnEveryMs))
      return
    this.#warned = { names, atMs: nowMs }
    const certificates = ending.map(({ name, endsAtMs }) => ({ name, ends: new Date(endsAtMs) }))
    log.warn({ certificates }, ending.map(({ problem }) => problem).join(' '))
  }
}

/** Tolerates unusable files. A node started with them is unreachable, which is reported elsewhere. */
function ownCertificates(
  nodeId: string,
  { ca, certificate }: CertificateIdentity,
): readonly KnownCertificate[] {
  const authorities = certificatesOrNone(ca)
  const [own] = certificatesOrNone(certificate)
  const known = authorities.map((one): KnownCertificate => ({
    kind: 'ca',
    name: 'ca',
    ...summaryOf(one),
    issuer: null,
  }))
  if (own === undefined) return known
  const authority = issuerOf(own, authorities)
  const issuer = authority === undefined ? null : summaryOf(authority).fingerprint
  return [{ kind: 'node', name: nodeId, ...summaryOf(own), issuer }, ...known]
}

function peersOf(links: readonly PeerLink[]): readonly KnownCertificate[] {
  return links.flatMap(({ id, certificate }) =>
    certificate ? [{ kind: 'node' as const, name: id, ...certificate, issuer: null }] : [],
  )
}
