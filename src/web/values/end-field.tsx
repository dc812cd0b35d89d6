/** The time after which a proposed change ends by itself. */
import { durationText, limits, parseDuration } from '../../core/approval/index.js'
import { Field } from '../parts/layout.js'

export function endProblem(lasts: string): string | null {
  const ms = parseDuration(lasts.trim()) ?? 0
  if (lasts.trim() === '' || (ms > 0 && ms <= limits.lastsMsMax)) return null
  return `Write a length such as 30m, 2h or 1d12h, of at most ${durationText(limits.lastsMsMax)}.`
}

export function EndField({
  lasts,
  isChecked,
  change,
}: {
  readonly lasts: string
  readonly isChecked: boolean
  readonly change: (lasts: string) => void
}) {
  const problem = isChecked ? endProblem(lasts) : null
  return (
    <Field
      label="Ends after (optional)"
      hint="Such as 30m, 2h or 7d. The earlier values then return by themselves."
      problem={problem}
    >
      <input
        value={lasts}
        spellcheck={false}
        autocapitalize="off"
        aria-invalid={problem !== null}
        onInput={({ currentTarget }) => change(currentTarget.value)}
      />
    </Field>
  )
}
