/**
 * An author marks a false alarm of the secret scanner with a line in the change's reason. The reason is signed, and every
 * released client can write, verify and show it. A mark lifts the refusal only: the risk report keeps its finding.
 */
import type { Path } from '../../../core/approval/index.js'

const markLine = /^Not a secret: (\/\S+)\s*$/

export function falseAlarmsIn(reason = ''): ReadonlySet<Path> {
  return new Set(reason.split('\n').flatMap((line) => markLine.exec(line)?.[1] ?? []))
}

export function withFalseAlarms(
  reason: string | undefined,
  paths: readonly Path[],
): string | undefined {
  const marked = falseAlarmsIn(reason)
  const lines = [...new Set(paths)].flatMap((path) =>
    marked.has(path) ? [] : `Not a secret: ${path}`,
  )
  return lines.length === 0 ? reason : [reason?.trimEnd(), ...lines].filter(Boolean).join('\n')
}

export function withoutFalseAlarms(reason: string | undefined): string | undefined {
  const lines = reason?.split('\n').filter((line) => !markLine.test(line)) ?? []
  return lines.length === 0 ? undefined : lines.join('\n')
}
