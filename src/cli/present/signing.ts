/** The end of a sheet: who signs what, and for which cluster. */
import { isOfDrill } from '../../core/approval/index.js'
import { timeText } from '../../base/time-text.js'
import type { Reviewed } from '../../client/changes/index.js'
import { clusterText, signatoryText, type ShownSignatory } from '../../domain/review/index.js'
import type { Session } from '../session.js'
import { escapeLine } from '../terminal-text.js'
import { codeLines, codeText, signatoryLines } from './review.js'

/** A signature lasts a day by the cluster's clock. The extra hour allows for clocks that differ. */
const usualLifeMsMax = 25 * 3_600_000

/** Names the key and the expiry only where they may surprise. `reviewed` adds the short code of a single change. */
export async function signingLines(
  { output, options, environment, cluster }: Session,
  signatory: ShownSignatory,
  reviewed?: Reviewed,
): Promise<string[]> {
  const { remarkStyle: style, detail } = output
  const { name } = await cluster()
  const code = reviewed === undefined ? '' : `, fingerprint ${codeText(reviewed, style)}`
  if (detail === 'whole') {
    const codes = reviewed === undefined ? [] : codeLines(reviewed, { style, detail })
    return ['', ...codes, ...signatoryLines(signatory, name)]
  }
  const isUsual =
    options.key === undefined &&
    !isOfDrill(signatory) &&
    signatory.notAfter - environment.wallMs() <= usualLifeMsMax
  const who = isUsual
    ? `${escapeLine(signatory.person)}, cluster ${clusterText(signatory.clusterId, name)}`
    : signatoryText(signatory, name, timeText)
  return [`you sign as ${who}${code}`]
}
