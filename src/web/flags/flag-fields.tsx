/** The fields of a flag's rules and variants. */
import { ruleText } from '../../domain/flags/words/index.js'
import { escapeLine } from '../../domain/wording/index.js'
import { Field } from '../parts/layout.js'
import { linkTo } from '../routes.js'
import { noCondition, type ConditionDraft } from './condition-drafts.js'
import { ConditionFields } from './condition-fields.js'
import { variantName, type FlagDraft, type VariantDraft } from './flag-draft.js'
import { newRule, problemOf, type RuleDraft } from './rule-drafts.js'
import { Variants } from './variants.js'

export function FlagFields({
  draft,
  folder,
  isChecked,
  change,
}: {
  readonly draft: FlagDraft
  /** Set for a flag that is stored as a folder. Only its rules are edited here. */
  readonly folder?: string | undefined
  readonly isChecked: boolean
  readonly change: (draft: FlagDraft) => void
}) {
  const { rules, variants, otherwise } = draft
  const setRules = (next: readonly RuleDraft[]): void => change({ ...draft, rules: next })
  const add = (): void => {
    const variant = variants.find(({ key }) => key !== otherwise)?.key ?? otherwise
    // Behind a rule for everybody it could never match.
    const last = rules.findIndex(
      ({ conditions, percent, kept }) => conditions.length === 0 && percent === '' && !kept,
    )
    setRules(rules.toSpliced(last < 0 ? rules.length : last, 0, newRule(variant, [noCondition])))
  }
  return (
    <>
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
      {folder !== undefined ? (
        <p>
          All other users get the variant <strong>{escapeLine(otherwise)}</strong>.{' '}
          <a href={linkTo(['propose'], { path: `${folder}/otherwise` })}>Change that</a>
        </p>
      ) : (
        <VariantField
          label={rules.length === 0 ? 'All users get' : 'All other users get'}
          {...{ variants }}
          variant={otherwise}
          change={(next) => change({ ...draft, otherwise: next })}
        />
      )}
      {folder === undefined && <Variants {...{ draft, isChecked, change }} />}
    </>
  )
}

interface RuleProps {
  readonly rule: RuleDraft
  readonly at: number
  readonly variants: readonly VariantDraft[]
  readonly problem: string | undefined
  readonly change: (rule: RuleDraft) => void
  readonly remove: () => void
  readonly moveUp: () => void
}

function RuleFields(props: RuleProps) {
  const { rule, at, variants, problem, remove, moveUp } = props
  return (
    <div class="flag-rule" role="group" aria-label={`Rule ${at + 1}`}>
      <div class="row">
        <strong>Rule {at + 1}</strong>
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
          <p>{ruleText({ ...rule.kept, variant: variantName(variants, rule.variant) })}.</p>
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
  const setConditions = (next: readonly ConditionDraft[]): void =>
    change({ ...rule, conditions: next })
  return (
    <>
      {conditions.map((condition, at) => (
        <ConditionFields
          key={at}
          {...{ condition, at }}
          change={(next) => setConditions(conditions.with(at, next))}
          remove={() => setConditions(conditions.toSpliced(at, 1))}
        />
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
  readonly variants: readonly VariantDraft[]
  readonly change: (variant: string) => void
}) {
  return (
    <Field label={label}>
      <select
        class="flag-variant"
        value={variant}
        onChange={({ currentTarget }) => change(currentTarget.value)}
      >
        {variants.map(({ key, name }) => (
          <option key={key} value={key}>
            {escapeLine(name)}
          </option>
        ))}
      </select>
    </Field>
  )
}
