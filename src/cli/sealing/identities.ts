/** Reads the identity file that opens sealed values. */
import { readdirSync } from 'node:fs'
import path from 'node:path'
import { exists } from '../../base/durable-files.js'
import { badInput, usage } from '../../base/failures.js'
import { readTextFile } from '../../domain/formats/index.js'
import type { Session } from '../session.js'
import { shellWord, shortPath } from '../terminal-text.js'

export async function readIdentities(
  session: Session,
  option: string | undefined,
): Promise<string> {
  const named = option ?? session.environment.variables['COUNTERSIGN_IDENTITY'] ?? ''
  if (named === '') {
    throw usage(
      'An identity file is needed to open a sealed value.',
      `Add ${identityOption(session)}, or set COUNTERSIGN_IDENTITY.`,
    )
  }
  const file = session.resolve(named)
  if (!(await exists(file)) && joinedIdentities(session).length > 0) {
    throw badInput(`There is no identity file ${file}.`, `Use ${identityOption(session)}.`)
  }
  return readTextFile(file)
}

/** Returns the option to suggest. The file is only named: no command opens secrets unless it is asked to. */
export function identityOption(session: Session): string {
  const files = joinedIdentities(session).map((file) =>
    shellWord(shortPath(session.environment, file)),
  )
  return `--identity ${files.join(' or ') || '<file>'}`
}

/** Returns the files that `join` has made in the cluster folder. */
function joinedIdentities(session: Session): readonly string[] {
  try {
    const folder = path.join(session.directory, 'sealed')
    return readdirSync(folder).flatMap((name) =>
      name.endsWith('.identity') ? path.join(folder, name) : [],
    )
  } catch {
    return []
  }
}
