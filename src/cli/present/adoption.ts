/** Who runs a change, for the terminal. */
import { timeText } from '../../base/time-text.js'
import { adoptionText, livenessOf } from '../../domain/rollouts/words/index.js'
import type { Adoption } from '../../domain/rollouts/index.js'
import type { Style } from '../terminal-text.js'

/** Returns the sentence without colours. A time of today has no date. */
export function adoptionSentence(adoption: Adoption, nowMs: number): string {
  const today = timeText(nowMs).slice(0, 'yyyy-mm-dd '.length)
  return adoptionText(adoption, (ms) => timeText(ms).replace(today, ''))
}

export function adoptionLine(
  adoption: Adoption,
  { style, nowMs }: { readonly style: Style; readonly nowMs: number },
): string {
  const colours = {
    live: style.green,
    written: String,
    'under-way': String,
    failing: style.red,
    unknown: style.dim,
  }
  return colours[livenessOf(adoption)](adoptionSentence(adoption, nowMs))
}
