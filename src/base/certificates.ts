/** Certificates in the text of a PEM file, and what a node reports of one. */
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { readFile, stat } from 'node:fs/promises'
import { textIn } from './text.js'

export interface CertificateSummary {
  /** Milliseconds since the Unix epoch. */
  readonly endsAtMs: number
  /** SHA-256 of the whole certificate, in hex. */
  readonly fingerprint: string
}

/** In the order of the file. Throws when one is cut off or is none. */
export function certificatesIn(pem: string): readonly X509Certificate[] {
  const blocks = pem.split(begin).slice(1)
  return blocks.map((rest) => {
    const at = rest.indexOf(end)
    if (at < 0) throw new Error('a certificate in it is truncated')
    return new X509Certificate(`${begin}${rest.slice(0, at)}${end}\n`)
  })
}

export function summaryOf(certificate: X509Certificate): CertificateSummary {
  return {
    endsAtMs: Date.parse(certificate.validTo),
    fingerprint: certificate.fingerprint256.replaceAll(':', '').toLowerCase(),
  }
}

/** Two CAs of one cluster have the same name: only the signature tells them apart. */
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

/** PEM each. */
export interface Identity {
  /** One CA or several: whoever has a certificate of one of them is let in. */
  readonly ca: string
  readonly certificate: string
  readonly key: string
}

interface IdentityRules {
  /** Null: the certificate is in use already, and only the CAs beside it change. */
  readonly nowMs: number | null
  /** DNS name that the certificate must carry. Absent: any. */
  readonly name?: string
  /** For a port that only serves: whoever dials it judges who issued the certificate. */
  readonly anyIssuer?: boolean
}

/** Why certificate, key and CA cannot take the place of others, as a sentence without an end; null when they can. */
export function identityProblem(
  identity: Identity,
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
    return thrown instanceof Error ? thrown.message : String(thrown)
  }
}

function isKeyOf(certificate: X509Certificate, pem: string): boolean {
  try {
    return certificate.checkPrivateKey(createPrivateKey(pem))
  } catch {
    return false
  }
}

/** Files are looked at again and again, since a watch misses what is mounted or linked. */
const lookEveryMs = 3000

interface IdentityFiles {
  /** Absent: of a port that only serves. */
  readonly ca?: string
  readonly certificate: string
  readonly key: string
}

/**
 * Certificate, key and CA as their files have them: what is renewed there is used from the next connection on,
 * without a restart. The fields change: read them when they are needed.
 */
export interface LiveIdentity extends Identity {
  /** Calls back after each change; returns the end of that. */
  onRenewed(listener: () => void): () => void
}

export type Looked =
  | { readonly kind: 'unchanged' | 'renewed' }
  /** `problem`: why the files are not taken. Those before stay in use. */
  | { readonly kind: 'refused'; readonly problem: string }

interface FollowedIdentityOptions {
  readonly files: IdentityFiles
  /** What the files held when the process began: used as it is. */
  readonly first: Identity
  readonly name?: string
  readonly wallMs: () => number
  readonly log: {
    info(facts: Readonly<Record<string, unknown>>, message: string): void
    warn(facts: Readonly<Record<string, unknown>>, message: string): void
  }
}

export class FollowedIdentity implements LiveIdentity {
  readonly #options: FollowedIdentityOptions
  readonly #listeners = new Set<() => void>()
  #current: Identity
  /** Of the look before, and of the latest that was said. */
  #seen: string | null = null
  #said: string | null = null
  /** Of the files, when they last held what is in use. */
  #stamp: string | null = null
  #timer: NodeJS.Timeout | null = null
  #looking: Promise<unknown> = Promise.resolve()

  constructor(options: FollowedIdentityOptions) {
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
      void this.#lookNext(false).finally(() => {
        if (this.#timer !== null) this.start()
      })
    }, lookEveryMs).unref()
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer)
    this.#timer = null
  }

  /** Reads the files now. Whoever asks knows that they are all in place. */
  look(): Promise<Looked> {
    return this.#lookNext(true)
  }

  /** One at a time: an older look must not undo a newer one. */
  #lookNext(isComplete: boolean): Promise<Looked> {
    const look = this.#looking.then(() => this.#look(isComplete))
    this.#looking = look
    return look
  }

  async #look(isComplete: boolean): Promise<Looked> {
    const { files, name, wallMs, log } = this.#options
    const stamp = await stampOf(files)
    if (!isComplete && stamp !== null && stamp === this.#stamp) return { kind: 'unchanged' }
    this.#stamp = null
    const found = await readIdentity(files)
    if (typeof found !== 'string' && isSame(found, this.#current)) {
      this.#stamp = stamp
      this.#seen = this.#said = null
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
      this.#seen = this.#said = null
      log.info({ files }, 'certificate files have changed: new connections use them')
      this.#report()
      return { kind: 'renewed' }
    }
    const why = problem ?? ''
    // Files are replaced one after the other: what is wrong must still be so at the next look.
    if ((isComplete || why === this.#seen) && why !== this.#said) {
      this.#said = why
      log.warn(
        { files, problem: why },
        'new certificate files are refused: the old ones stay in use',
      )
    }
    this.#seen = why
    return { kind: 'refused', problem: why }
  }

  /** One port that cannot use them must not keep the others, or the next look, from it. */
  #report(): void {
    for (const listener of this.#listeners) {
      try {
        listener()
      } catch (thrown) {
        const problem = thrown instanceof Error ? thrown.message : String(thrown)
        this.#options.log.warn({ problem }, 'a port keeps using the old certificate')
      }
    }
  }
}

async function readIdentity(files: IdentityFiles): Promise<Identity | string> {
  try {
    const read = async (file: string): Promise<string> => textIn(await readFile(file))
    const ca = files.ca === undefined ? '' : await read(files.ca)
    const [certificate, key] = await Promise.all([read(files.certificate), read(files.key)])
    return { ca, certificate, key }
  } catch (thrown) {
    return thrown instanceof Error ? thrown.message : String(thrown)
  }
}

/** Differs when one of the files was written or replaced, and costs a quarter of reading them. Null: unknown. */
async function stampOf({ ca, certificate, key }: IdentityFiles): Promise<string | null> {
  const all = [certificate, key, ...(ca === undefined ? [] : [ca])]
  const found = await Promise.all(all.map((file) => stat(file))).catch(() => null)
  return (
    found?.map(({ ino, size, mtimeMs, ctimeMs }) => [ino, size, mtimeMs, ctimeMs]).join() ?? null
  )
}

function isSame(a: Identity, b: Identity): boolean {
  return a.ca === b.ca && a.certificate === b.certificate && a.key === b.key
}

/** Who has to be told that a certificate ends, and what to do about it. */
export const dayMs = 24 * 3_600_000
/** A certificate that ends within so many days is spoken of. */
export const warnDays = 30

export interface KnownCertificate extends CertificateSummary {
  readonly kind: 'ca' | 'node'
  /** The node that has it, or `ca`. */
  readonly name: string
  /** Fingerprint of the CA that issued it; null: itself, or not known. */
  readonly issuer: string | null
}

/**
 * Each with its problem: a sentence with the command to run, or null. While two CAs are trusted side by side
 * the older may end. What ends with the CA cannot be renewed before it, so only the CA is spoken of.
 */
export function checkEnds<Known extends KnownCertificate>(
  certificates: readonly Known[],
  nowMs: number,
): readonly (Known & { readonly problem: string | null })[] {
  const authorities = certificates.filter(({ kind }) => kind === 'ca')
  const lastsUntilMs =
    authorities.length === 0 ? Infinity : Math.max(...authorities.map(({ endsAtMs }) => endsAtMs))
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
  return `expires in ${days} ${days === 1 ? 'day' : 'days'}, on ${date}`
}
