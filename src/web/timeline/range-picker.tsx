import { useState } from 'preact/hooks'
import type { Period } from '../../domain/queries/index.js'
import { Field, submitTo } from '../parts/layout.js'
import { fixed, presets, type RangeChoice } from './range.js'

/** Parameters of the address. Undefined removes one. */
export type RangeEdit = Readonly<Record<string, string | number | undefined>>

export function Presets({
  range,
  linkWith,
}: {
  readonly range: RangeChoice['range']
  readonly linkWith: (edit: RangeEdit) => string
}) {
  return (
    <nav class="tabs" aria-label="Range of the timeline">
      {presets.map((preset) => (
        <a
          key={preset.id}
          href={linkWith({ range: preset.id, from: undefined, to: undefined })}
          aria-current={preset === range ? 'true' : undefined}
        >
          {preset.label}
        </a>
      ))}
    </nav>
  )
}

/** Moves or widens the period that is shown, or takes an exact one. */
export function RangeTools({
  shown: { from, to, nowMs },
  go,
}: {
  readonly shown: Period & { readonly nowMs: number }
  readonly go: (edit: RangeEdit) => void
}) {
  const [isTyping, setTyping] = useState(false)
  const length = to - from
  const endingAt = (end: number, ms: number) => (): void => {
    const last = Math.min(end, nowMs)
    go(fixed({ from: last - ms, to: last }))
  }
  return (
    <>
      <p class="buttons timeline-tools">
        <button type="button" onClick={endingAt(to - length / 2, length)}>
          Earlier
        </button>
        <button type="button" disabled={to >= nowMs} onClick={endingAt(to + length / 2, length)}>
          Later
        </button>
        <button type="button" onClick={endingAt(to + length / 2, 2 * length)}>
          Zoom out
        </button>
        <button type="button" aria-expanded={isTyping} onClick={() => setTyping(!isTyping)}>
          Set range
        </button>
      </p>
      {isTyping && <RangeForm first={{ from, to }} go={go} />}
    </>
  )
}

/** Formats a moment in the user's time zone, as an input of type `datetime-local` takes it. */
const localText = (ms: number): string =>
  new Date(ms - new Date(ms).getTimezoneOffset() * 60_000).toISOString().slice(0, 16)

function RangeForm({
  first,
  go,
}: {
  readonly first: Period
  readonly go: (edit: RangeEdit) => void
}) {
  const [texts, setTexts] = useState({ from: localText(first.from), to: localText(first.to) })
  const from = new Date(texts.from).getTime()
  const to = new Date(texts.to).getTime()
  const input = (end: keyof Period) => (
    <input
      type="datetime-local"
      required
      value={texts[end]}
      onInput={({ currentTarget }) => setTexts({ ...texts, [end]: currentTarget.value })}
    />
  )
  return (
    <form
      class="timeline-form"
      onSubmit={submitTo(() => {
        if (from < to) go(fixed({ from, to }))
      })}
    >
      <Field label="From">{input('from')}</Field>
      <Field label="To" problem={from >= to ? 'Choose an end that is after the start.' : null}>
        {input('to')}
      </Field>
      <button type="submit">Show</button>
    </form>
  )
}
