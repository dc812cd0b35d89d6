/** A sealed value fits its path, and is for the current key of its service and nobody else. */
import type { ExceptionName } from './exceptions.js'
import type { Government } from './government.js'
import { ciphertextAsValue, type Contents, type Objections, type Proposal } from './terms.js'

/** The log keeps even a proposal for ever, so that is checked already. */
export function* checkSeals(
  government: Government,
  { kind, set, plan = {} }: Proposal,
): Objections {
  // The values of a rollback are in the log already.
  if (kind === 'rollback') return
  for (const contents of [set, plan]) {
    yield* checkRecipients(government, contents, 'proposed')
    for (const [path, content] of Object.entries(contents)) {
      if (content && 'sealed' in content && content.misfit !== undefined)
        yield ['sealed value misfits', `${path} has ${content.misfit}`]
      if (content && 'value' in content && content.value === ciphertextAsValue)
        yield ['plain value passes as sealed', path]
    }
  }
}

export function* checkRecipients(
  government: Government,
  contents: Contents,
  how: string,
  exception?: ExceptionName,
): Objections {
  const current = government.one('services', 'vault')?.recipient
  for (const [path, content] of Object.entries(contents)) {
    if (!content || !('sealed' in content) || content.recipient === current) continue
    if (exception === undefined || !government.excuses(exception))
      yield [`secret ${how} for an outdated key`, path]
  }
}
