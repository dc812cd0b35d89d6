/** The fields of a switch: what it allows, to whom, and for how long. */
import { killVariantOf, toggleOf } from '../../domain/flags/index.js'
import { contentLine } from '../../domain/differences/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { Field } from '../parts/layout.js'
import {
  kindsOf,
  nameFor,
  type SwitchKind,
  type SwitchSubject,
  type SwitchDraft,
} from './switch-draft.js'

interface FieldsProps {
  readonly subject: SwitchSubject
  readonly draft: SwitchDraft
  readonly change: (draft: SwitchDraft) => void
}

type TextName = 'steps' | 'values' | 'name' | 'lasts' | 'perDay'

function TextInput({ draft, change, of }: FieldsProps & { readonly of: TextName }) {
  return (
    <input
      autocapitalize="off"
      spellcheck={false}
      value={draft[of]}
      onInput={({ currentTarget }) => change({ ...draft, [of]: currentTarget.value })}
    />
  )
}

export function SwitchFields(props: FieldsProps) {
  const { subject, draft, change } = props
  const isRenewal = subject.earlier !== undefined
  return (
    <>
      <Allowed {...props} />
      <Choosers {...props} />
      <Field label="Valid for" hint="It then expires, unless it is renewed.">
        <select
          value={draft.until}
          onChange={({ currentTarget }) => change({ ...draft, until: currentTarget.value })}
        >
          {isRenewal && <option value="">As long as before</option>}
          {[1, 7, 30, 90].map((days) => (
            <option key={days} value={`${days}d`}>
              {days === 1 ? '1 day' : `${days} days`}
            </option>
          ))}
        </select>
      </Field>
      {!isRenewal && (
        <Field label="Name">
          <TextInput {...props} of="name" />
        </Field>
      )}
      <details>
        <summary>Further limits</summary>
        <div class="stack switch-limits">
          <Field
            label="Each use ends after (optional)"
            hint="Such as 30m or 2h. The earlier value then returns by itself."
          >
            <TextInput {...props} of="lasts" />
          </Field>
          <Field label="Uses a day">
            <TextInput {...props} of="perDay" />
          </Field>
          {subject.earlier?.document.forms === undefined && (
            <label class="choice">
              <input
                type="checkbox"
                checked={draft.hasStages}
                onChange={() => change({ ...draft, hasStages: !draft.hasStages })}
              />{' '}
              Each use goes through stages{' '}
              <span class="quiet">which is too slow for a kill switch</span>
            </label>
          )}
        </div>
      </details>
    </>
  )
}

function kindTexts({
  flag: stored,
}: SwitchSubject): Readonly<Record<SwitchKind, readonly [string, string]>> {
  const flag = stored?.flag
  const toggle = flag && toggleOf(flag)
  const off = toggle
    ? 'turn it off'
    : `give all users ${escapeLine(flag ? killVariantOf(flag) : '')}`
  return {
    kept: ['The same as before', ''],
    steps: ['Steps', `set one of several percentages, or ${off}`],
    variants:
      toggle?.on === undefined ? ['Any variant', 'for all users'] : ['On and off', 'for all users'],
    kill: ['Kill switch', `only ${off}`],
    values: ['Other values', ''],
  }
}

function Allowed(props: FieldsProps) {
  const { subject, draft, change } = props
  const { current } = subject
  const kinds = kindsOf(subject)
  const texts = kindTexts(subject)
  const choose = (kind: SwitchKind): void => {
    const isSuggested = draft.name === nameFor(subject, draft.kind)
    change({ ...draft, kind, name: isSuggested ? nameFor(subject, kind) : draft.name })
  }
  const today =
    current === undefined
      ? 'It has no value today.'
      : `Today it is ${contentLine({ kind: 'value', value: current })}.`
  return (
    <>
      {kinds.length > 1 && (
        <fieldset>
          <legend>What it allows</legend>
          {kinds.map((kind) => (
            <label key={kind} class="choice">
              <input
                type="radio"
                name="kind"
                checked={kind === draft.kind}
                onChange={() => choose(kind)}
              />{' '}
              {texts[kind][0]}{' '}
              {texts[kind][1] !== '' && <span class="quiet">({texts[kind][1]})</span>}
            </label>
          ))}
        </fieldset>
      )}
      {draft.kind === 'steps' && (
        <Field label="Percentages" hint="Each step keeps the other rules that the flag has today.">
          <TextInput {...props} of="steps" />
        </Field>
      )}
      {draft.kind === 'values' && (
        <Field
          label="Allowed values"
          hint={`A list such as info, debug, or a range such as 2..20. ${today} Include that, so that it can be set again.`}
        >
          <TextInput {...props} of="values" />
        </Field>
      )}
    </>
  )
}

function Choosers({ subject: { groups, people }, draft, change }: FieldsProps) {
  const { by } = draft
  // Those who were named before stay listed, even if they have left, so that they can be taken out.
  const listed = new Set([...groups.map((name) => `group:${name}`), ...by])
  const toggle = (one: string): void =>
    change({ ...draft, by: by.includes(one) ? by.filter((other) => other !== one) : [...by, one] })
  return (
    <fieldset>
      <legend>Who may use it</legend>
      {[...listed].map((one) => (
        <label key={one} class="choice">
          <input type="checkbox" checked={by.includes(one)} onChange={() => toggle(one)} />{' '}
          {escapeLine(one.replace('group:', 'Any member of ').replace('person:', ''))}
        </label>
      ))}
      <select
        aria-label="Add a person"
        value=""
        onChange={({ currentTarget }) => toggle(`person:${currentTarget.value}`)}
      >
        <option value="">Add a person …</option>
        {people
          .filter((id) => !by.includes(`person:${id}`))
          .map((id) => (
            <option key={id} value={id}>
              {escapeLine(id)}
            </option>
          ))}
      </select>
    </fieldset>
  )
}
