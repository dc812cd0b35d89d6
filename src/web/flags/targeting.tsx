/** The editor of a flag's rules. */
import { useEffect, useState } from 'preact/hooks'
import { canonicalText, type Json } from '../../core/signing/index.js'
import {
  hasVariants,
  readRuled,
  withRules,
  type StoredFlag,
  type Targeted,
} from '../../domain/flags/index.js'
import { ruleText } from '../../domain/wording/documents/index.js'
import { escapeLine } from '../../domain/wording/review/index.js'
import { Field, Notice, Panel, submitTo } from '../parts/layout.js'
import { linkTo } from '../routes.js'
import type { ComposedWrite } from '../values/composed-proposal.js'
import {
  draftsOf,
  newRule,
  problemOf,
  ruleOf,
  type Condition,
  type RuleDraft,
} from './rule-drafts.js'
import type { TriedDraft } from './try-user.js'

interface TargetingProps {
  readonly path: string
  readonly stored: StoredFlag & { readonly modRevision: number }
  /** The value at the path of `stored`. After a kill switch, the two differ. */
  readonly current: Json | undefined
  readonly now: Targeted | undefined
  readonly propose: (write: ComposedWrite) => void
  /** Gets the rules while they are edited, and undefined otherwise. */
  readonly tryOut: (draft: TriedDraft | undefined) => void
}

interface Draft {
  /** The flag with which the editing began. */
  readonly base: TargetingProps['stored']
  readonly rules: readonly RuleDraft[]
  readonly otherwise: string
}

function draftOf({ stored, now }: TargetingProps): Draft {
  const rules = draftsOf(readRuled(stored.path, stored.value) ?? { rules: [], written: [] })
  // A flag that is only `true` must stay on for the users whom no new rule matches.
  const isPlain = rules.length === 0 && now?.rules.length === 0
  return { base: stored, rules, otherwise: (isPlain ? now : stored.flag).otherwise }
}

function valueOf({ base: { value }, rules, otherwise }: Draft): Json {
  return withRules(hasVariants(value) ? { ...value, otherwise } : value, rules.map(ruleOf))
}

export function Targeting(props: TargetingProps) {
  const { path, stored, current, propose, tryOut } = props
  const [fresh, setFresh] = useState(() => draftOf(props))
  const [edited, setEdited] = useState<Draft>()
  const [isChecked, setChecked] = useState(false)
  if (fresh.base.modRevision !== stored.modRevision) setFresh(draftOf(props))
  const draft = edited ?? fresh
  const { base, rules, otherwise } = draft
  const variants = Object.keys(base.flag.variants)
  const isFolder = base.path !== path
  const isSound = rules.every((rule) => problemOf(rule) === undefined)
  const isSetAside =
    stored.flag.rules.length > 0 && canonicalText(current ?? []) !== canonicalText(stored.value)
  useEffect(() => tryOut(edited && (isSound ? { value: valueOf(edited) } : 'unfinished')), [edited])
  const setRules = (next: readonly RuleDraft[]): void => setEdited({ ...draft, rules: next })
  const submit = (): void => {
    setChecked(true)
    if (isSound) propose({ path: base.path, value: valueOf(draft), seenRevision: base.modRevision })
  }
  const add = (): void => {
    const variant = variants.find((name) => name !== otherwise) ?? otherwise
    // Behind a rule for everybody it could never match.
    const last = rules.findIndex((rule) => rule.conditions.length === 0 && rule.percent === '')
    setRules(rules.toSpliced(last < 0 ? rules.length : last, 0, newRule(variant, [noCondition])))
  }
  return (
    <Panel
      title="Targeting"
      actions={<a href={linkTo(['propose'], { path: base.path })}>Edit as JSON</a>}
    >
      <form class="stack" noValidate onSubmit={submitTo(submit)}>
        {base.modRevision !== stored.modRevision && edited !== undefined && (
          <Notice tone="warn">
            The flag has changed since you began. Your rules would overwrite that.
          </Notice>
        )}
        {isSetAside && (
          <Notice>A switch has set these rules aside. Proposing them brings them back.</Notice>
        )}
        <p class="quiet">
          {rules.length === 0
            ? 'Add a rule to give the feature to certain customers, or to a share of users.'
            : 'The first rule that matches a user decides.'}
        </p>
        {rules.map((rule, at) => (
          <RuleFields
            key={rule.number}
            {...{ rule, at, variants }}
            problem={isChecked ? problemOf(rule) : undefined}
            change={(next) => setRules(rules.with(at, next))}
            remove={() => setRules(rules.toSpliced(at, 1))}
            moveUp={() => setRules(rules.toSpliced(at, 1).toSpliced(at - 1, 0, rule))}
          />
        ))}
        <p>
          <button type="button" onClick={add}>
            Add a rule
          </button>
        </p>
        {isFolder ? (
          <p>
            All other users get <strong>{escapeLine(otherwise)}</strong>.{' '}
            <a href={linkTo(['propose'], { path: `${path}/otherwise` })}>Change that</a>
          </p>
        ) : (
          <VariantField
            label={rules.length === 0 ? 'All users get' : 'All other users get'}
            {...{ variants }}
            variant={otherwise}
            change={(next) => setEdited({ ...draft, otherwise: next })}
          />
        )}
        {(edited !== undefined || isSetAside) && (
          <p class="buttons">
            <button type="submit" class="first">
              Continue
            </button>
            <button
              type="button"
              disabled={edited === undefined}
              onClick={() => setEdited(undefined)}
            >
              Discard my edits
            </button>
          </p>
        )}
      </form>
    </Panel>
  )
}

const noCondition: Condition = { attribute: '', values: '' }

interface RuleProps {
  readonly rule: RuleDraft
  readonly at: number
  readonly variants: readonly string[]
  readonly problem: string | undefined
  readonly change: (rule: RuleDraft) => void
  readonly remove: () => void
  readonly moveUp: () => void
}

function RuleFields(props: RuleProps) {
  const { rule, at, problem, remove, moveUp } = props
  return (
    <div class="flag-rule" role="group" aria-label={`Rule ${at + 1}`}>
      <div class="row">
        <h3>Rule {at + 1}</h3>
        {at > 0 && (
          <button type="button" class="plain" onClick={moveUp}>
            Move up
          </button>
        )}
        <button type="button" class="plain" onClick={remove}>
          Remove the rule
        </button>
      </div>
      {rule.kept === undefined ? (
        <Terms {...props} />
      ) : (
        <>
          <p>{ruleText(rule.kept)}.</p>
          <p class="quiet">These fields cannot show its values, so this rule is kept as it is.</p>
        </>
      )}
      {problem !== undefined && (
        <p class="failure" role="alert">
          {problem}
        </p>
      )}
    </div>
  )
}

function Terms({ rule, variants, change }: RuleProps) {
  const { conditions, percent, variant } = rule
  const setConditions = (next: readonly Condition[]): void => change({ ...rule, conditions: next })
  return (
    <>
      {conditions.map((condition, at) => (
        <div key={at} class="flag-condition">
          <Field label={at === 0 ? 'Users whose' : 'and whose'}>
            <input
              placeholder="customer"
              autocapitalize="off"
              spellcheck={false}
              value={condition.attribute}
              onInput={({ currentTarget: { value } }) =>
                setConditions(conditions.with(at, { ...condition, attribute: value }))
              }
            />
          </Field>
          <Field label="is one of">
            <input
              dir="auto"
              placeholder="globex, initech"
              autocapitalize="off"
              spellcheck={false}
              value={condition.values}
              onInput={({ currentTarget: { value } }) =>
                setConditions(conditions.with(at, { ...condition, values: value }))
              }
            />
          </Field>
          <button
            type="button"
            aria-label={`Remove condition ${at + 1}`}
            onClick={() => setConditions(conditions.toSpliced(at, 1))}
          >
            ×
          </button>
        </div>
      ))}
      <p>
        {conditions.length === 0 && 'For any user. '}
        <button
          type="button"
          class="plain"
          onClick={() => setConditions([...conditions, noCondition])}
        >
          Add a condition
        </button>
      </p>
      <div class="flag-result">
        <Field label="Percent of them">
          <input
            inputMode="decimal"
            placeholder="all"
            value={percent}
            onInput={({ currentTarget }) => change({ ...rule, percent: currentTarget.value })}
          />
        </Field>
        <VariantField
          label="They get"
          {...{ variant, variants }}
          change={(next) => change({ ...rule, variant: next })}
        />
      </div>
    </>
  )
}

function VariantField({
  label,
  variant,
  variants,
  change,
}: {
  readonly label: string
  readonly variant: string
  readonly variants: readonly string[]
  readonly change: (variant: string) => void
}) {
  return (
    <Field label={label}>
      <select
        class="flag-variant"
        value={variant}
        onChange={({ currentTarget }) => change(currentTarget.value)}
      >
        {variants.map((name) => (
          <option key={name} value={name}>
            {escapeLine(name)}
          </option>
        ))}
      </select>
    </Field>
  )
}
