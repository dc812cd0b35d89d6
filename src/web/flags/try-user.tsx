/** Evaluates a flag for one user, in the browser and with the code that programs use. */
import { useState } from 'preact/hooks'
import type { Json, JsonObject } from '../../core/signing/index.js'
import {
  decidingRuleOf,
  evaluateFlag,
  flagKeyOf,
  readRuled,
  withRules,
} from '../../domain/flags/index.js'
import { ruleText } from '../../domain/flags/words/index.js'
import { contentLine } from '../../domain/differences/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { Field, Panel } from '../parts/layout.js'

const idAttribute = 'targetingKey'
const attributesMax = 20

interface TryProps {
  readonly path: string
  readonly value: Json
}

/** The flag as it is being edited, or only its rules if it is stored as a folder. */
export type TriedDraft = { readonly value: Json } | 'unfinished'

export function TryUser({
  path,
  value: current,
  draft,
}: TryProps & { readonly draft: TriedDraft | undefined }) {
  const edited = typeof draft === 'object' ? draft.value : current
  const isList = typeof draft === 'object' && Array.isArray(edited)
  const value = isList ? withRules(current, edited as readonly JsonObject[]) : edited
  const [typed, setTyped] = useState<ReadonlyMap<string, string>>(new Map())
  const rules = readRuled(path, value)?.flag?.rules ?? []
  const named = new Set([
    idAttribute,
    ...rules.flatMap(({ match }) => match.map((one) => one.attribute)),
  ])
  const attributes = rules.length === 0 ? [] : [...named].slice(0, attributesMax)
  const context = Object.fromEntries(
    [...typed]
      .map(([name, text]) => [name, text.trim()] as const)
      .filter(([, text]) => text !== ''),
  )
  return (
    <Panel title="What does this user get?">
      <div class="stack">
        {draft !== undefined && (
          <p class="quiet">
            {draft === 'unfinished'
              ? 'A rule is unfinished, so this is by the flag as it is now, without your edits.'
              : 'This is by your edited rules, which are not in effect yet.'}
          </p>
        )}
        {attributes.map((name) => (
          <Field key={name} label={name === idAttribute ? 'User id' : escapeLine(name)}>
            <input
              dir="auto"
              autocapitalize="off"
              spellcheck={false}
              value={typed.get(name) ?? ''}
              onInput={({ currentTarget }) =>
                setTyped(new Map(typed).set(name, currentTarget.value))
              }
            />
          </Field>
        ))}
        {named.size > attributesMax && (
          <p class="quiet">The rules name further attributes, which this user does not have.</p>
        )}
        <div class="flag-answer" role="status">
          <Outcome {...{ path, value, context }} />
        </div>
      </div>
    </Panel>
  )
}

function Outcome({
  path,
  value,
  context,
}: TryProps & { readonly context: Record<string, string> }) {
  const key = flagKeyOf(path)
  const result = evaluateFlag(key, value, context)
  if (result.kind === 'error') {
    return result.code === 'TARGETING_KEY_MISSING' ? (
      <p>Enter a user id. It decides whether this user is within the percentage.</p>
    ) : (
      <p>The program's own default, because the flag is malformed. {escapeLine(result.why)}</p>
    )
  }
  const flag = readRuled(path, value)?.flag
  const at = flag && decidingRuleOf(key, flag, context)
  const rule = at === undefined ? undefined : flag?.rules[at]
  const plain = contentLine({ kind: 'value', value: result.value })
  const isOnOff = typeof result.value === 'boolean'
  const name = result.variant ?? (isOnOff ? (result.value ? 'on' : 'off') : undefined)
  const noRule = result.hasRules ? 'No rule includes this user.' : 'All users get this.'
  return (
    <>
      <p class="flag-summary">
        This user {name === 'on' || name === 'off' ? 'has it' : 'gets'}{' '}
        {name !== undefined && <strong>{escapeLine(name)} </strong>}
        <code>{name === undefined ? plain : `(${plain})`}</code>
      </p>
      <p>{rule === undefined ? noRule : `Rule ${(at ?? 0) + 1} decides: ${ruleText(rule)}.`}</p>
    </>
  )
}
