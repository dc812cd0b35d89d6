import {
  healthReasonText,
  serviceHealthText,
  serviceHealthTones,
  type CellFact,
  type ServiceTone,
} from '../../domain/services/index.js'
import { renderPhrase } from '../../domain/wording/index.js'
import type { ServiceCell } from '../../domain/queries/index.js'
import type { Style } from '../terminal-text.js'

export const colours: Readonly<Record<ServiceTone, keyof Style>> = {
  bad: 'red',
  warning: 'yellow',
  busy: 'cyan',
  good: 'green',
  neutral: 'dim',
}

export function healthLine(cell: ServiceCell, style: Style): string {
  const state = style[colours[serviceHealthTones[cell.health]]](serviceHealthText(cell.health))
  const reason = healthReasonText(cell)
  return reason === '' ? state : `${state}: ${reason}`
}

export function factTexts(
  { lines, more }: Omit<CellFact, 'label'>,
  style: Style,
): readonly string[] {
  return lines
    .map((line) =>
      renderPhrase(line, ({ as, text }) => (as === 'warning' ? style.yellow(text) : text)).join(''),
    )
    .concat(more ?? [])
}
