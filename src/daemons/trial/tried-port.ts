/** A tried program gets a local port of its own, with the tried values. It never reaches the live one. */
import type { OpenedValues } from '../../client/api/secrets/secret-opener.js'
import { Values } from '../../client/replica/index.js'
import type { Sandbox } from '../sandbox/index.js'
import type { ServeAddress } from '../serve-address.js'

/** Nothing but the trial reaches its port, so its token need not be secret. */
export const triedToken = 'the-token-of-a-trial'

export interface TriedPort {
  readonly address: ServeAddress
  readonly prefixes: readonly string[]
  readonly opened: OpenedValues
}

/** Returns the function that stops serving. */
export async function serveInside(
  sandbox: Sandbox,
  { address, prefixes, opened }: TriedPort,
): Promise<() => Promise<void>> {
  const { createLocalServer } = await import('../local-port/index.js')
  const port = createLocalServer({ token: triedToken, prefixes, unexpected: () => undefined })
  const stored = Array.from(
    opened.values,
    ([path, value]) => [path, { value, revision: 1 }] as const,
  )
  port.serve(new Values(1, stored), opened)
  await port.server.ready()
  await sandbox.listen(address, (connection) => port.server.server.emit('connection', connection))
  return () => port.server.close()
}
