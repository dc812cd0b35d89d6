/** The wording of stages. A refusal (STAGES_REQUIRED) records it in the log, so it must never be reworded. */
import type { Stage } from './types.js'

/** Writes each stage as `propose --stage` takes it, such as `canary=yes:5m 10%:5m 100%:15m`. Refusals record this. */
export function planText(stages: readonly Stage[]): string {
  const readers = (stage: Stage): string =>
    'share' in stage
      ? `${stage.share}%`
      : stage.labels.map(({ name, value }) => `${nameText(name)}=${nameText(value)}`).join(',')
  return stages.map((stage) => `${readers(stage)}:${stage.bake}`).join(' ')
}

/** Writes a name that users chose freely as one word. All but simple names are quoted, with escapes for the rest. */
export function nameText(name: string): string {
  if (/^[\w$][\w$/-]*$/.test(name)) return name
  const escaped = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`
  return `"${name.replace(/[^!#-[\]-~]/g, escaped)}"`
}
