import { createHash, timingSafeEqual } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { definedFields } from '../../../base/defined-fields.js'
import type { NodeConfig } from '../config/index.js'
import { CountersignError } from '../../../base/errors.js'
import { decodeLeniently } from '../../../base/text.js'
import { prometheusAt, type PrometheusLink } from './prometheus.js'

export interface ConfiguredSources {
  /** Keyed by source id. */
  readonly prometheus: ReadonlyMap<string, PrometheusLink>
  /** Returns the ids of the sources that exporters with this token feed; empty for an unknown token. */
  readonly ofToken: (token: string) => ReadonlySet<string>
}

/** Throws CONFIG_INVALID. */
export async function configuredSources({
  signals,
}: Pick<NodeConfig, 'signals'>): Promise<ConfiguredSources> {
  const prometheus = new Map<string, PrometheusLink>()
  const tokens: { readonly source: string; readonly digest: Buffer }[] = []
  const seen = new Set<string>()
  for (const { source, url, user, secretFile } of signals) {
    if (seen.has(source)) throw invalid(source, 'it is listed twice')
    seen.add(source)
    const secret = secretFile === undefined ? null : await readSecret(source, secretFile)
    if (url !== undefined) prometheus.set(source, prometheusAt(url, authorizationOf(user, secret)))
    else if (secret !== null) tokens.push({ source, digest: digestOf(secret) })
    else
      throw invalid(
        source,
        'it needs a url (Prometheus) or a secretFile with a token (OpenTelemetry)',
      )
  }
  return {
    prometheus,
    ofToken: (token) => {
      const digest = digestOf(token)
      const found = tokens.filter((one) => timingSafeEqual(one.digest, digest))
      return new Set(found.map(({ source }) => source))
    },
  }
}

function authorizationOf(user: string | undefined, secret: string | null): string | null {
  if (secret === null) return null
  if (user === undefined) return `Bearer ${secret}`
  return `Basic ${Buffer.from(`${user}:${secret}`).toString('base64')}`
}

/** Reads the first line, because editors add a final line feed. */
async function readSecret(source: string, file: string): Promise<string> {
  let text: string
  try {
    text = decodeLeniently(await readFile(file))
  } catch (cause) {
    throw invalid(source, `${file} cannot be read: ${(cause as Error).message}`, cause)
  }
  const secret = (text.split('\n')[0] ?? '').trim()
  // A header can carry only printable ASCII.
  if (/^[\x21-\x7e]{1,1024}$/.test(secret)) return secret
  throw invalid(source, `${file} must have 1 to 1024 printable characters on its first line`)
}

const digestOf = (secret: string): Buffer => createHash('sha256').update(secret).digest()

function invalid(source: string, why: string, cause?: unknown): CountersignError {
  return new CountersignError('CONFIG_INVALID', `\`signals\`, source ${source}: ${why}.`, {
    details: { key: 'signals' },
    ...definedFields({ cause }),
  })
}
