/** Asks whether names that differ only in case or separators mean the settings that the folder has. */
import { firstFew } from '../../../base/wording.js'
import { escapeLine } from '../../../domain/wording/index.js'
import type { PastePlan } from '../../../tasks/file-sync/index.js'

const namedMax = 20

const answers = [
  [true, 'Yes, use the names of the folder'],
  [false, 'No, add them under the names of the file'],
] as const

export function SimilarNames({
  similar,
  below,
  areSame,
  answer,
}: Pick<PastePlan, 'similar'> & {
  readonly below: string
  readonly areSame: boolean | undefined
  readonly answer: (areSame: boolean) => void
}) {
  if (similar.size === 0) return null
  const list = (paths: Iterable<string>) => (
    <code>{firstFew([...paths], namedMax, (path) => escapeLine(path.slice(below.length)))}</code>
  )
  return (
    <fieldset class="propose-edit old-secret">
      <legend>Are these the same settings?</legend>
      <p>
        The file has {list(similar.keys())}. The folder has {list(similar.values())}. A service gets
        each name exactly as it is stored.
      </p>
      <div>
        {answers.map(([value, label]) => (
          <label key={label} class="choice">
            <input
              type="radio"
              name="similar-names"
              checked={value === areSame}
              onChange={() => answer(value)}
            />{' '}
            {label}
          </label>
        ))}
      </div>
    </fieldset>
  )
}
