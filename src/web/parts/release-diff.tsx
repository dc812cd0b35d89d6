/** A release, object by object. All texts come escaped. */
import { useState } from 'preact/hooks'
import {
  approvedImagesText,
  foldedText,
  sourceCaveat,
  type ShownField,
  type ShownObject,
  type ShownRelease,
} from '../../domain/review/index.js'
import type { SourceFact } from '../../domain/deployments/words/index.js'
import { Unbroken } from './diff-line.js'
import { Lines, Remarks } from './diff-lines.js'

export function ReleaseDiff({
  release: { summary, source, objects },
  images,
}: {
  readonly release: ShownRelease
  /** The images that the same change approves. */
  readonly images: readonly string[]
}) {
  return (
    <>
      <p>
        <strong>{summary}</strong>
      </p>
      {objects.map((object) => (
        <ObjectDiff key={object.key} object={object} />
      ))}
      {source.length > 0 && <Source facts={source} />}
      {images.length > 0 && (
        <>
          <p>{approvedImagesText(images)}</p>
          <ul aria-label="Approved images">
            {images.map((image) => (
              <li key={image} class="diff-values">
                <ins>{image}</ins>
              </li>
            ))}
          </ul>
        </>
      )}
    </>
  )
}

export function Source({ facts }: { readonly facts: readonly SourceFact[] }) {
  return (
    <>
      <p class="quiet">{sourceCaveat}</p>
      <dl class="facts">
        {facts.map(({ name, text, link }) => (
          <div key={name} data-fact={name}>
            <dt>{name}</dt>
            <dd class="diff-values">
              {link === undefined ? (
                text
              ) : (
                <a href={link} target="_blank" rel="noreferrer">
                  {text}
                </a>
              )}
            </dd>
          </div>
        ))}
      </dl>
    </>
  )
}

/** An object may have 50,000 folded fields. A button says how many are left, and renders more. */
const fieldsAtOnce = 500

function ObjectDiff({ object }: { readonly object: ShownObject }) {
  const { key, edit, fields, first } = object
  const [count, setCount] = useState(0)
  const always = new Set(first)
  const shown = fields.filter((field, at) => at < count || always.has(field))
  const folded = foldedText({ ...object, first: shown })
  return (
    <div class="release-object" role="group" aria-label={key}>
      <p class="diff-place">
        <code>{key}</code>
        <span class={edit === 'removed' ? 'tag warn' : 'tag'}>{edit}</span>
      </p>
      {shown.map((field) => (
        <Field key={field.place} {...field} />
      ))}
      {folded !== undefined && (
        <button
          type="button"
          class="diff-more"
          onClick={() => setCount(Math.max(fieldsAtOnce, count * 10))}
        >
          Show {folded}
        </button>
      )}
    </div>
  )
}

function Field({ place, before, after, lines }: ShownField) {
  return (
    <div class="release-field">
      <p class="diff-values">
        <span class="quiet">{place}:</span>{' '}
        {before !== undefined && (
          <del>
            <Unbroken text={before} />
          </del>
        )}
        {before !== undefined && ' → '}
        {after !== undefined && (
          <ins>
            <Unbroken text={after} />
          </ins>
        )}
        {before !== undefined && after === undefined && 'removed'}
        {lines !== undefined && <Remarks {...lines} />}
      </p>
      {lines !== undefined && <Lines difference={lines} />}
    </div>
  )
}
