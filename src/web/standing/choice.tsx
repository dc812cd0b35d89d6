/** One choice of a standing approval: the current values, and the controls that set others. */
import { useState } from 'preact/hooks'
import { allowsValue, type AllowedValues, type FlagSteps } from '../../core/approval/index.js'
import { contentLine, isSameWritten, valueIn as valueOf } from '../../domain/differences/index.js'
import { hasVariants, isUnderFlags, readRuled } from '../../domain/flags/index.js'
import { allowedText } from '../../domain/governance/index.js'
import { flagStateTexts, listedFlagOf, stepText } from '../../domain/flags/words/index.js'
import type { EntryView } from '../../domain/queries/index.js'
import type { Json } from '../../core/signing/index.js'
import { submitTo } from '../parts/layout.js'
import { linkTo } from '../routes.js'

export type SpelledValues = Exclude<AllowedValues, FlagSteps>

export interface ChosenValue {
  readonly path: string
  readonly value: Json
}

interface ChoiceProps {
  readonly choice: readonly SpelledValues[]
  readonly current: ReadonlyMap<string, EntryView>
  /** How long a use lasts, if it ends by itself. */
  readonly lasts: string | undefined
  /** Undefined for a person who cannot use the approval. */
  readonly choose: ((values: readonly ChosenValue[]) => void) | undefined
}

/**
 * Returns undefined for a value that no few words tell from the others. A step is named by its share only if the card
 * says what all steps have in common.
 */
function shortText(allowed: SpelledValues, value: Json): string | undefined {
  const isStep = listedFlagOf(allowed)?.isComplete === true
  const step = isStep ? stepText(allowed.path, value) : undefined
  if (step !== undefined) return step
  const line = contentLine({ kind: 'value', value })
  return readRuled(allowed.path, value) !== undefined || line.length > labelLengthMax
    ? undefined
    : line
}

const labelLengthMax = 80

function valueText(allowed: ListedValues, at: number): string {
  return shortText(allowed, allowed.values[at] ?? null) ?? `value ${at + 1}`
}

type ListedValues = Extract<AllowedValues, { values: unknown }>

/** Spells out the values that the controls name only by their number. */
function NumberedValues({ allowed }: { readonly allowed: ListedValues }) {
  return allowed.values.map(
    (value, at) =>
      shortText(allowed, value) === undefined && (
        <p key={at} class="small">
          <strong>Value {at + 1}:</strong>{' '}
          {hasVariants(value) && flagStateTexts(allowed.path, value)?.map((line) => `${line}. `)}
          <code class="quiet">{contentLine({ kind: 'value', value })}</code>
        </p>
      ),
  )
}

/** The value of a variant is only a part of a flag. */
const isOnOrOff = (path: string, value: Json | undefined): boolean =>
  typeof value === 'boolean' && isUnderFlags(path) && !path.includes('/variants/')

function currentText({ path, content }: EntryView): string {
  const value = valueOf(content)
  if (isOnOrOff(path, value)) return `${value === true ? 'on' : 'off'} for all users`
  const words = hasVariants(value) ? flagStateTexts(path, value)?.join('. ') : undefined
  return (value === undefined ? undefined : stepText(path, value)) ?? words ?? contentLine(content)
}

export function Choice({ choice, current, lasts, choose }: ChoiceProps) {
  const [problem, setProblem] = useState<string | null>(null)
  // A value that only some replicas have can still be set for all.
  const isCurrent = ({ path, value }: ChosenValue): boolean =>
    current.get(path)?.rollout === undefined &&
    isSameWritten(current.get(path)?.content, { kind: 'value', value })
  const submit = (given: FormData): void => {
    const values = choice.map((allowed) => ({ path: allowed.path, value: valueIn(given, allowed) }))
    const wrong = choice.find((allowed) => !allowsValue(allowed, valueIn(given, allowed)))
    if (wrong !== undefined) setProblem(`Enter ${allowedText(wrong)}.`)
    else if (values.every(isCurrent)) setProblem('That is set already.')
    else {
      setProblem(null)
      choose?.(values)
    }
  }
  const [only] = choice.length === 1 ? choice : []
  const length = lasts === undefined ? '' : ` for ${lasts}`
  const button = (
    <button type="submit" class="first">
      {only === undefined ? 'Set together' : 'Set'}
      {length}
    </button>
  )
  return (
    <form class="standing-choice" noValidate onSubmit={submitTo(submit)}>
      {choice.map((allowed) => (
        <div key={allowed.path} role="group" aria-label={allowed.path}>
          <Current path={allowed.path} entry={current.get(allowed.path)} />
          {'values' in allowed && <NumberedValues allowed={allowed} />}
          {choose !== undefined && (
            <p class="buttons">
              {only !== undefined && 'values' in only ? (
                only.values.map((value, at) => (
                  <button
                    key={at}
                    type="submit"
                    class={isOnOrOff(only.path, value) && value === false ? 'danger' : 'first'}
                    name={only.path}
                    value={at}
                    disabled={isCurrent({ path: only.path, value })}
                  >
                    <span>
                      {isOnOrOff(only.path, value) ? (
                        `Turn ${value === true ? 'on' : 'off'} for all users`
                      ) : (
                        <>
                          Set to <code>{valueText(only, at)}</code>
                        </>
                      )}
                      {length}
                    </span>
                  </button>
                ))
              ) : (
                <>
                  <ValueField allowed={allowed} />
                  {only !== undefined && button}
                </>
              )}
            </p>
          )}
        </div>
      ))}
      {choose !== undefined && only === undefined && <p class="buttons">{button}</p>}
      {problem !== null && (
        <p class="failure" role="alert">
          {problem}
        </p>
      )}
    </form>
  )
}

export function Current({
  path,
  entry,
}: {
  readonly path: string
  readonly entry: EntryView | undefined
}) {
  return (
    <p class="standing-current">
      <a href={linkTo(['value'], { path })}>
        <code>{path}</code>
      </a>{' '}
      is{' '}
      {entry === undefined ? 'not set' : <code class="standing-value">{currentText(entry)}</code>}
      {entry?.rollout !== undefined && ', which not all replicas have yet'}
    </p>
  )
}

function ValueField({ allowed }: { readonly allowed: SpelledValues }) {
  const label = `New value of ${allowed.path}`
  if (!('values' in allowed)) {
    const { path, min, max, type } = allowed
    return (
      <input
        type="number"
        name={path}
        aria-label={label}
        min={min}
        max={max}
        step={type === 'number' ? 'any' : 1}
        placeholder={`${min} to ${max}`}
      />
    )
  }
  if (allowed.values.length === 1)
    return (
      <span>
        → <code class="standing-value">{valueText(allowed, 0)}</code>
      </span>
    )
  return (
    <select name={allowed.path} aria-label={label}>
      {allowed.values.map((_, at) => (
        <option key={at} value={at}>
          {valueText(allowed, at)}
        </option>
      ))}
    </select>
  )
}

/** The form has the position of a listed value, or nothing if there is only one. An empty number gives null. */
function valueIn(given: FormData, allowed: SpelledValues): Json {
  const typed = given.get(allowed.path)
  if ('values' in allowed) return allowed.values[Number(typed ?? 0)] ?? null
  if (typed === '') return null
  // Adding zero turns -0, which cannot be signed, into 0.
  const number = Number(typed) + 0
  return allowed.type === 'text' ? String(number) : number
}
