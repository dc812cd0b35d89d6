/** One flag in one environment: who gets what, its toggle and its percentage. */
import { useState } from 'preact/hooks'
import type { Json } from '../../core/signing/index.js'
import { toggleOf, type Targeted } from '../../domain/flags/index.js'
import { flagStateTexts } from '../../domain/flags/words/index.js'
import { submitTo } from '../parts/layout.js'
import { percentOf, takesPercent } from './flag-now.js'
import type { Wishing } from './use-wish.js'

interface ControlsProps {
  readonly path: string
  readonly value: Json
  readonly flag: Targeted | undefined
  /** The percentages that this person can set alone. */
  readonly steps: readonly number[]
  readonly canSign: boolean
  readonly wishing: Wishing
  readonly linesMax?: number
}

export function FlagControls(props: ControlsProps) {
  const { path, value, flag, canSign, wishing, linesMax = Infinity } = props
  const toggle = flag && toggleOf(flag)
  const lines = flagStateTexts(path, value)
  const shown =
    lines !== undefined && lines.length > linesMax ? lines.slice(0, linesMax - 1) : lines
  const more = (lines?.length ?? 0) - (shown?.length ?? 0)
  return (
    <div class="flag-controls">
      {toggle !== undefined && (
        <button
          type="button"
          class="flag-toggle"
          role="switch"
          aria-label={path}
          aria-checked={toggle.isOn}
          aria-busy={wishing.isBusy}
          disabled={!canSign}
          onClick={() => wishing.ask(toggle.isOn ? 'off' : 'on')}
        />
      )}
      <ul class="flag-words">
        {shown?.map((line, at) => (
          <li key={at}>{line}</li>
        ))}
        {more > 0 && <li class="quiet">and {more} more</li>}
        {lines === undefined && (
          <li class="flag-malformed">Malformed, so programs use their own default</li>
        )}
      </ul>
      {takesPercent(path, value) && <Percentage key={percentOf(path, value)} {...props} />}
    </div>
  )
}

function Percentage({ path, value, steps, canSign, wishing }: ControlsProps) {
  const percent = percentOf(path, value)
  const current = String(percent ?? '')
  const [typed, setTyped] = useState(current)
  const isEdited = typed !== '' && Number(typed) !== percent
  return (
    <form
      class="flag-percent"
      onSubmit={submitTo(() => isEdited && wishing.ask(`${Number(typed)}%`))}
    >
      <label>
        <input
          type="number"
          min={0}
          max={100}
          step="any"
          placeholder="–"
          aria-label={`Percentage of ${path}`}
          disabled={!canSign}
          value={typed}
          onInput={({ currentTarget }) => setTyped(currentTarget.value)}
        />
        <span aria-hidden="true">%</span>
      </label>
      {isEdited && (
        <button type="submit" class="first">
          Set
        </button>
      )}
      {!isEdited &&
        steps.map((step) => (
          <button
            key={step}
            type="button"
            class="flag-step"
            aria-pressed={step === percent}
            disabled={!canSign}
            onClick={() => step !== percent && wishing.ask(`${step}%`)}
          >
            {step} %
          </button>
        ))}
    </form>
  )
}
