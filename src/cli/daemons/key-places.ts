/** Finds the files and sockets that hold or unlock keys, to hide them from a check or a trial. */
import { readdir } from 'node:fs/promises'
import path from 'node:path'
import { agentSockets } from '../people/agent-sockets.js'
import type { Session } from '../session.js'

/** The rest of the cluster folder stays visible, because a script may use it to read the change. */
const privateNames = /^(?:people|sealed|trial-keys|nodes|cache)$|\.key\.pem$|\.identity$/

export async function findKeyPlaces(
  session: Session,
  ...named: readonly (string | undefined)[]
): Promise<readonly string[]> {
  const { directory, options, environment } = session
  const { HOME, COUNTERSIGN_IDENTITY } = environment.variables
  const names = await readdir(directory).catch(() => [])
  return [
    ...named,
    COUNTERSIGN_IDENTITY,
    options.passphraseFile,
    ...agentSockets(environment.variables),
    HOME && path.join(HOME, '.ssh'),
    ...names.filter((name) => privateNames.test(name)).map((name) => path.join(directory, name)),
  ].flatMap((file) => (file === undefined || file === '' ? [] : session.resolve(file)))
}
