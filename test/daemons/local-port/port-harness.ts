/** A local port that a test gives its values by hand. */
import type { Test } from 'tap'
import { Values } from '../../../src/client/replica/index.js'
import type { Json } from '../../../src/core/signing/index.js'
import { openLocalPort } from '../../../src/daemons/local-port/index.js'
import type { ServeAddress } from '../../../src/daemons/serve-address.js'

export const token = 'a-token-for-tests'
export const prefixes = ['/prod/shop/', '/prod/shared/']

type Settings = Readonly<Record<string, Json>>

/** A name without a first slash is under the first prefix. */
export function valuesOf(revision: number, settings: Settings): Values {
  const stored = Object.entries(settings).map(
    ([name, value]) =>
      [name.startsWith('/') ? name : `/prod/shop/${name}`, { value, revision }] as const,
  )
  return new Values(revision, stored)
}

export async function openPort(
  t: Test,
  address: ServeAddress = { host: '127.0.0.1', port: 0 },
  ownToken = token,
) {
  const port = await openLocalPort(address, {
    token: ownToken,
    prefixes,
    unexpected: (error) => t.error(error),
  })
  t.teardown(() => port.close())
  port.dateBy(() => 0)
  const get = (path: string, headers: object = {}, init: RequestInit = {}): Promise<Response> =>
    fetch(port.url + path, {
      ...init,
      headers: { authorization: `Bearer ${ownToken}`, ...headers },
    })
  return {
    url: port.url,
    onExport: (take: Parameters<typeof port.onExport>[0]) => port.onExport(take),
    get,
    post: (path: string, body: Json, headers: object = {}) =>
      get(path, headers, {
        method: 'POST',
        body: typeof body === 'string' ? body : JSON.stringify(body),
      }),
    serve(revision: number, settings: Settings, opened: Settings = {}): void {
      const values = new Map(valuesOf(revision, { ...settings, ...opened }).plain())
      port.serve(valuesOf(revision, settings), { values, secrets: new Map() })
    },
  }
}
