import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { messageOf } from './errors.js'
import { maxOf } from './lists.js'
import { decodeLeniently } from './text.js'
import { counted } from './wording.js'

export interface CertificateSummary {
  readonly endsAtMs: number
  /** SHA-256 of the whole certificate, in hex. */
  readonly fingerprint: string
}

/** Returns the certificates in file order. Throws if one is truncated or malformed. */
export function certificatesIn(pem: string): readonly X509Certificate[] {
  const blocks = pem.split(begin).slice(1)
  return blocks.map((rest) => {
    const at = rest.indexOf(end)
    if (at < 0) throw new Error('a certificate in it is truncated')
    return new X509Certificate(`${begin}${rest.slice(0, at)}${end}\n`)
  })
}

/** Like {@link certificatesIn}, but a damaged text has no certificates. */
export function certificatesOrNone(pem: string): readonly X509Certificate[] {
  const found = read(pem)
  return typeof found === 'string' ? [] : found
}

export function summaryOf(certificate: X509Certificate): CertificateSummary {
  return {
    endsAtMs: Date.parse(certificate.validTo),
    fingerprint: certificate.fingerprint256.replaceAll(':', '').toLowerCase(),
  }
}

/** Finds the issuer by signature, because two CAs of one cluster have the same name. */
export function issuerOf(
  certificate: X509Certificate,
  authorities: readonly X509Certificate[],
): X509Certificate | undefined {
  return authorities.find(
    (authority) => certificate.checkIssued(authority) && certificate.verify(authority.publicKey),
  )
}

const begin = '-----BEGIN CERTIFICATE-----'
const end = '-----END CERTIFICATE-----'

/** A TLS identity. All fields are PEM. */
export interface CertificateIdentity {
  /** One or more CAs. A peer with a certificate from any of them is accepted. */
  readonly ca: string
  readonly certificate: string
  readonly key: string
}

interface IdentityRules {
  /** Null skips the expiry check, for a certificate that is already in use while only the CAs change. */
  readonly nowMs: number | null
  /** The DNS name that the certificate must have, if any. */
  readonly name?: string
  /** Skips the issuer check, for a port without client certificates. Its clients check the issuer. */
  readonly anyIssuer?: boolean
}

/** Returns why this identity cannot replace the current one, as a sentence without a full stop, or null. */
export function identityProblem(
  identity: CertificateIdentity,
  { nowMs, name, anyIssuer = false }: IdentityRules,
): string | null {
  const chain = read(identity.certificate)
  if (typeof chain === 'string') return `the certificate cannot be used: ${chain}`
  const [own] = chain
  if (own === undefined) return 'the certificate file contains no certificate'
  if (!isKeyOf(own, identity.key)) return 'the key does not match the certificate'
  const at = nowMs ?? Date.parse(own.validFrom)
  if (Date.parse(own.validTo) <= at) return `the certificate expired on ${own.validTo}`
  if (Date.parse(own.validFrom) > at) return `the certificate is valid only from ${own.validFrom}`
  if (name !== undefined && own.checkHost(name) === undefined) {
    return `the certificate is not valid for the name ${name}`
  }
  if (anyIssuer) return null
  const authorities = read(identity.ca)
  if (typeof authorities === 'string') return `the CA cannot be used: ${authorities}`
  const issuers = chain.flatMap((certificate) => issuerOf(certificate, authorities) ?? [])
  if (issuers.length === 0) return 'the certificate is not signed by a trusted CA'
  if (issuers.every(({ validTo }) => Date.parse(validTo) <= at)) {
    return `the CA of the certificate expired on ${issuers[0]?.validTo ?? ''}`
  }
  return null
}

function read(pem: string): readonly X509Certificate[] | string {
  try {
    return certificatesIn(pem)
  } catch (thrown) {
    return messageOf(thrown)
  }
}

function isKeyOf(certificate: X509Certificate, pem: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(pem))
  } catch {
    return false
  }
}

/** The files are polled, because a file watch misses changes to mounts and symbolic links. */
const pollIntervalMs = 3000

interface IdentityFiles {
  /** Absent for a port without client certificates. */
  readonly ca?: string
  readonly certificate: string
  readonly key: string
}

/** An identity that follows its files, so renewal needs no restart. Read the fields at each use: they change. */
export interface LiveIdentity extends CertificateIdentity {
  /** Calls the listener after each change. Returns a function that unsubscribes. */
  onRenewed(listener: () => void): () => void
}

export type ReloadResult =
  | { readonly kind: 'unchanged' | 'renewed' }
  /** `problem` says why the files were rejected. The previous identity stays in use. */
  | { readonly kind: 'refused'; readonly problem: string }

interface ReloadingIdentityOptions {
  readonly files: IdentityFiles
  /** The files' content at startup. It is used without checks. */
  readonly first: CertificateIdentity
  readonly name?: string
  readonly wallMs: () => number
  readonly log: {
    info(facts: Readonly<Record<string, unknown>>, message: string): void
    warn(facts: Readonly<Record<string, unknown>>, message: string): void
  }
}

export class ReloadingIdentity implements LiveIdentity {
  readonly #options: ReloadingIdentityOptions
  readonly #listeners = new Set<() => void>()
  #current: CertificateIdentity
  /** The problem found by the previous check, and the last problem that was logged. */
  #lastProblem: string | null = null
  #loggedProblem: string | null = null
  /** The files' metadata when they last matched the identity in use. */
  #stamp: string | null = null
  #timer: NodeJS.Timeout | null = null
  #reloading: Promise<unknown> = Promise.resolve()

  constructor(options: ReloadingIdentityOptions) {
    this.#options = options
    this.#current = options.first
  }

  get ca(): string {
    return this.#current.ca
  }

  get certificate(): string {
    return this.#current.certificate
  }

  get key(): string {
    return this.#current.key
  }

  onRenewed(listener: () => void): () => void {
    this.#listeners.add(listener)
    return () => this.#listeners.delete(listener)
  }

  start(): void {
    this.#timer = setTimeout(() => {
      void this.#enqueueReload(false).finally(() => {
        if (this.#timer !== null) this.start()
      })
    }, pollIntervalMs).unref()
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
  }

  /** Reloads the files now. Call it only when all of them are completely written. */
  reload(): Promise<ReloadResult> {
    return this.#enqueueReload(true)
  }

  /** Checks run one at a time, so that an older one cannot undo a newer one. */
  #enqueueReload(isComplete: boolean): Promise<ReloadResult> {
    const result = this.#reloading.then(() => this.#reload(isComplete))
    this.#reloading = result
    return result
  }

  async #reload(isComplete: boolean): Promise<ReloadResult> {
    const { files, name, wallMs, log } = this.#options
    const stamp = await stampOf(files)
    if (!isComplete && stamp !== null && stamp === this.#stamp) return { kind: 'unchanged' }
    this.#stamp = null
    const found = await readIdentity(files)
    if (typeof found !== 'string' && isSame(found, this.#current)) {
      this.#stamp = stamp
      this.#lastProblem = null
      this.#loggedProblem = null
      return { kind: 'unchanged' }
    }
    const anyIssuer = files.ca === undefined
    const isInUse = typeof found !== 'string' && found.certificate === this.#current.certificate
    const rules = {
      nowMs: isInUse ? null : wallMs(),
      anyIssuer,
      ...(name !== undefined && { name }),
    }
    const problem = typeof found === 'string' ? found : identityProblem(found, rules)
    if (problem === null && typeof found !== 'string') {
      this.#current = found
      this.#lastProblem = null
      this.#loggedProblem = null
      log.info({ files }, 'certificate files have changed: new connections use them')
      this.#notify()
      return { kind: 'renewed' }
    }
    const why = problem ?? ''
    // Files are replaced one by one, so a problem is logged only if the next check finds it too.
    if ((isComplete || why === this.#lastProblem) && why !== this.#loggedProblem) {
      this.#loggedProblem = why
      log.warn(
        { files, problem: why },
        'new certificate files are refused: the old ones stay in use',
      )
    }
    this.#lastProblem = why
    return { kind: 'refused', problem: why }
  }

  /** A listener that throws must not stop the others or the next check. */
  #notify(): void {
    for (const listener of this.#listeners) {
      try {
        listener()
      } catch (thrown) {
        const problem = messageOf(thrown)
        this.#options.log.warn({ problem }, 'a port keeps using the old certificate')
      }
    }
  }
}

async function readIdentity(files: IdentityFiles): Promise<CertificateIdentity | string> {
  try {
    const read = async (file: string): Promise<string> => decodeLeniently(await readFile(file))
    const ca = files.ca === undefined ? '' : await read(files.ca)
    const [certificate, key] = await Promise.all([read(files.certificate), read(files.key)])
    return { ca, certificate, key }
  } catch (thrown) {
    return messageOf(thrown)
  }
}

/** Returns a string that changes with the files, or null on error. It costs a quarter of reading them. */
async function stampOf({ ca, certificate, key }: IdentityFiles): Promise<string | null> {
  const all = [certificate, key, ...(ca === undefined ? [] : [ca])]
  const found = await Promise.all(all.map((file) => stat(file))).catch(() => null)
  return (
    found?.map(({ ino, size, mtimeMs, ctimeMs }) => [ino, size, mtimeMs, ctimeMs]).join() ?? null
  )
}

function isSame(a: CertificateIdentity, b: CertificateIdentity): boolean {
  return a.ca === b.ca && a.certificate === b.certificate && a.key === b.key
}

export const dayMs = 24 * 3_600_000
/** A warning is given for a certificate that expires within this many days. */
export const warnDays = 30

export interface KnownCertificate extends CertificateSummary {
  readonly kind: 'ca' | 'node'
  /** The id of the certificate's node, or `ca`. */
  readonly name: string
  /** Fingerprint of the issuing CA. Null if self-signed or unknown. */
  readonly issuer: string | null
}

/**
 * Adds to each certificate an expiry warning with the command to run, or null. A CA gets no warning if a longer-lived
 * CA is trusted too. If a certificate expires with its CA, only the CA gets the warning.
 */
export function checkExpiry<Known extends KnownCertificate>(
  certificates: readonly Known[],
  nowMs: number,
): readonly (Known & { readonly problem: string | null })[] {
  const authorities = certificates.filter(({ kind }) => kind === 'ca')
  const lastsUntilMs =
    authorities.length === 0 ? Infinity : maxOf(authorities.map(({ endsAtMs }) => endsAtMs))
  const endsSoon = (atMs: number): boolean => atMs - nowMs < warnDays * dayMs
  return certificates.map((certificate) => {
    const { kind, name, endsAtMs } = certificate
    if (!endsSoon(endsAtMs)) return { ...certificate, problem: null }
    if (kind === 'ca') {
      const problem =
        endsAtMs < lastsUntilMs
          ? null
          : `The CA of this cluster ${when(endsAtMs, nowMs)}, and every certificate with it. Replace it: \`countersign certificate new-ca\`.`
      return { ...certificate, problem }
    }
    const endsWithCa = endsSoon(lastsUntilMs) && endsAtMs >= lastsUntilMs
    const problem = endsWithCa
      ? null
      : `The certificate of ${name} ${when(endsAtMs, nowMs)}. Renew it: \`countersign certificate renew ${name}\`.`
    return { ...certificate, problem }
  })
}

function when(endsAtMs: number, nowMs: number): string {
  const date = new Date(endsAtMs).toISOString().slice(0, 10)
  if (endsAtMs <= nowMs) return `expired on ${date}`
  const days = Math.round((endsAtMs - nowMs) / dayMs)
  if (days === 0) return `expires today or tomorrow, at ${new Date(endsAtMs).toISOString()}`
  return `expires in ${counted(days, 'day')}, on ${date}`
}
