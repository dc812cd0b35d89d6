/** `--for`, which makes a change temporary. */
import { isId } from '../../core/approval/index.js'
import type { CountersignError } from '../../base/errors.js'
import { usage, withAdvice } from '../../base/failures.js'
import { renameField } from '../../base/refusals/read-texts.js'
import { isDuration, parseLasts, type ChangeRequest } from '../../client/changes/index.js'
import { readCurrent } from '../../client/api/index.js'
import type { SealOptions } from '../sealing/seal-ops.js'
import type { Session } from '../session.js'

export const lastsOption = [
  '--for <duration>',
  'undo it automatically, this long after it takes effect: 2h, "3 days"',
] as const

type End = Pick<ChangeRequest, 'lasts' | 'isPermanent'>

export function endOf(text: string | undefined): End {
  if (text === undefined) return {}
  const lasts = parseLasts(text)
  return lasts === undefined ? { isPermanent: true } : { lasts, isPermanent: false }
}

/** Beside `--seal`, `--for` also names who can read the secret. A service that is called like a duration wins. */
export async function splitFor(
  { seal, for: given = [] }: SealOptions,
  session: Session,
): Promise<End & { readonly services: string[] }> {
  const isService = async (name: string): Promise<boolean> => {
    const path = `/sys/services/${name}`
    return isId(name) && (await readCurrent(await session.client(), [path])).entries.has(path)
  }
  const services: string[] = []
  const lengths: string[] = []
  for (const text of given) {
    const isLength = text === 'ever' || isDuration(text)
    if (seal !== undefined && (!isLength || (await isService(text)))) services.push(text)
    else if (isLength || /^\d/.test(text)) lengths.push(text)
    else {
      throw usage(
        `--for needs --seal, or a duration in place of "${text}".`,
        'Write --for 2h, or --seal <path> --for <service>.',
      )
    }
  }
  if (lengths.length > 1) throw usage('A change has only one end.', 'Give --for one duration.')
  return { services, ...endOf(lengths[0]) }
}

/** The nodes name the signed field, which the author knows as `--for`. */
export function withLastsAdvice(error: CountersignError): CountersignError {
  const message = renameField(error, { lasts: '--for' })
  if (message === undefined) return error
  const next =
    'For a change without an end, leave it out. See docs/guides/standing-approvals.md#make-a-temporary-change.'
  return withAdvice(error, next, message)
}
