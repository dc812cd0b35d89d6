/** One condition in the editor of a rule. */
import { Field } from '../parts/layout.js'
import { comparisons, type ConditionComparison, type ConditionDraft } from './condition-drafts.js'

const examples: Readonly<Record<ConditionComparison['test'], string>> = {
  is: 'globex, initech',
  startsWith: 'test-',
  endsWith: '@acme.com',
  contains: 'beta',
  number: '18',
  version: '2.1.0',
  date: '2026-03-01',
}

interface ConditionProps {
  readonly condition: ConditionDraft
  readonly at: number
  readonly change: (condition: ConditionDraft) => void
  readonly remove: () => void
}

export function ConditionFields({ condition, at, change, remove }: ConditionProps) {
  const { attribute, comparison, values, ignoreCase } = condition
  const isText = comparison.bound === undefined
  return (
    <div class="flag-condition">
      <Field label={at === 0 ? 'Users whose' : 'and whose'}>
        <input
          placeholder="customer"
          autocapitalize="off"
          spellcheck={false}
          value={attribute}
          onInput={({ currentTarget }) => change({ ...condition, attribute: currentTarget.value })}
        />
      </Field>
      <Field label="Comparison">
        <select
          value={comparison.label}
          onChange={({ currentTarget }) =>
            change({
              ...condition,
              comparison: comparisons[currentTarget.selectedIndex] ?? comparison,
            })
          }
        >
          {comparisons.map(({ label }) => (
            <option key={label} value={label}>
              {label}
            </option>
          ))}
        </select>
      </Field>
      <button type="button" aria-label={`Remove condition ${at + 1}`} onClick={remove}>
        ×
      </button>
      <div class="flag-compared">
        <Field label={isText ? 'Values' : 'Value'}>
          <input
            dir="auto"
            placeholder={examples[comparison.test]}
            autocapitalize="off"
            spellcheck={false}
            value={values}
            onInput={({ currentTarget }) => change({ ...condition, values: currentTarget.value })}
          />
        </Field>
        {isText && (
          <label class="choice">
            <input
              type="checkbox"
              checked={ignoreCase}
              onChange={({ currentTarget }) =>
                change({ ...condition, ignoreCase: currentTarget.checked })
              }
            />
            Ignore case
          </label>
        )}
      </div>
    </div>
  )
}
