import type { IncidentState } from '../../queries/index.js'
import { measuredText } from '../../client/review/index.js'
import type { Style } from '../terminal-text.js'
import { lengthText } from '../../base/time-text.js'

export function incidentStateText(state: IncidentState, style: Style): string {
  if (state === 'open') return style.red(state)
  return state === 'rolled-back' ? style.green(state) : style.yellow(state)
}

export function tookText(ms: number | undefined): string {
  return measuredText(ms) ?? '-'
}

/** Formats the offset from `began`, such as `+25s` or `-1m 3s`. */
export function relativeText(at: number, began: number): string {
  const seconds = Math.round((at - began) / 1000)
  if (seconds === 0) return '0s'
  return `${seconds < 0 ? '-' : '+'}${lengthText(Math.abs(seconds))}`
}
