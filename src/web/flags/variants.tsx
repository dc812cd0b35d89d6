/** The fields of the values that a flag can give. */
import { escapeLine } from '../../domain/wording/index.js'
import { Field } from '../parts/layout.js'
import { newVariant, problemOfVariant, type FlagDraft, type VariantDraft } from './flag-draft.js'

const kinds = { boolean: 'True or false', string: 'Text', number: 'Number', json: 'JSON' } as const

export function Variants({
  draft,
  isChecked,
  change,
}: {
  readonly draft: FlagDraft
  readonly isChecked: boolean
  readonly change: (draft: FlagDraft) => void
}) {
  const { variants, rules, otherwise } = draft
  const used = new Set([otherwise, ...rules.map(({ variant }) => variant)])
  const set = (next: readonly VariantDraft[]): void => change({ ...draft, variants: next })
  const problems = variants.map((one) => (isChecked ? problemOfVariant(one, variants) : undefined))
  const hasProblem = problems.some((problem) => problem !== undefined)
  return (
    <details
      class="flag-variants"
      ref={(details) => {
        if (details !== null && hasProblem) details.open = true
      }}
    >
      <summary>Variants</summary>
      <div class="stack">
        {variants.map((variant, at) => (
          <div key={variant.key} class="flag-rule" role="group" aria-label={`Variant ${at + 1}`}>
            <Fields variant={variant} change={(next) => set(variants.with(at, next))} />
            {problems[at] !== undefined && (
              <p class="failure" role="alert">
                {problems[at]}
              </p>
            )}
            {!used.has(variant.key) && (
              <p>
                <button type="button" class="plain" onClick={() => set(variants.toSpliced(at, 1))}>
                  Remove the variant
                </button>
              </p>
            )}
          </div>
        ))}
        <p>
          <button type="button" onClick={() => set([...variants, newVariant(variants)])}>
            Add a variant
          </button>
        </p>
      </div>
    </details>
  )
}

function Fields({
  variant,
  change,
}: {
  readonly variant: VariantDraft
  readonly change: (variant: VariantDraft) => void
}) {
  const { key, name, kind, text } = variant
  // A field would hide some characters of such a name.
  const isKept = escapeLine(key) !== key
  const setKind = (next: VariantDraft['kind']): void =>
    change({
      ...variant,
      kind: next,
      text: next === 'boolean' ? 'true' : kind === 'boolean' ? '' : text,
    })
  const setText = ({ currentTarget }: { readonly currentTarget: { value: string } }): void =>
    change({ ...variant, text: currentTarget.value })
  return (
    <div class="flag-variant-fields">
      <Field label="Name">
        <input
          autocapitalize="off"
          spellcheck={false}
          readOnly={isKept}
          value={isKept ? escapeLine(name) : name}
          onInput={({ currentTarget }) => change({ ...variant, name: currentTarget.value })}
        />
      </Field>
      <Field label="Kind">
        <select
          value={kind}
          onChange={({ currentTarget }) => setKind(currentTarget.value as VariantDraft['kind'])}
        >
          {Object.entries(kinds).map(([value, label]) => (
            <option key={value} value={value}>
              {label}
            </option>
          ))}
        </select>
      </Field>
      <Field label="Value">
        {kind === 'boolean' ? (
          <select value={text} onChange={setText}>
            <option>true</option>
            <option>false</option>
          </select>
        ) : (
          <input autocapitalize="off" spellcheck={false} value={text} onInput={setText} />
        )}
      </Field>
    </div>
  )
}
