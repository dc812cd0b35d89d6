/** Shows a model what people see of a release. Its two values could be larger than the model's context. */
import { definedFields } from '../../base/defined-fields.js'
import type { PreviousVersion } from '../../client/changes/index.js'
import {
  foldedText,
  shownRelease,
  sourceCaveat,
  unverifiedReleaseText,
  type ShownField,
} from '../../domain/review/index.js'
import type { ContentDifference, ShownDiff } from '../../domain/differences/index.js'
import type { SourceFact } from '../../domain/deployments/words/index.js'
import type { JsonObject } from '../../core/signing/index.js'

/** Returns undefined unless the values are releases. */
export function releaseView(item: ShownDiff): JsonObject | undefined {
  const release = shownRelease(item)
  if (release === undefined) return undefined
  const { path, after, unverified } = item
  const { summary, source, objects } = release
  return {
    path,
    ...(unverified !== undefined && { unverified: unverifiedReleaseText(unverified) }),
    ...(after === undefined && { deleted: true }),
    release: {
      summary,
      objects: objects.map((object) => ({
        object: object.key,
        edit: object.edit,
        fields: object.first.map(fieldView),
        ...definedFields({ notShown: foldedText(object) }),
      })),
      ...(objects.some((object) => foldedText(object) !== undefined) && {
        note: 'Some fields are only counted. `countersign diff CHANGE` prints all of them.',
      }),
      ...sourceView(source),
    },
  }
}

export function previousView({ text, source }: PreviousVersion): JsonObject {
  return { text, ...sourceView(source) }
}

function sourceView(facts: readonly SourceFact[]): JsonObject {
  if (facts.length === 0) return {}
  const texts = Object.fromEntries(facts.map(({ name, text }) => [name, text]))
  return { source: { ...texts, note: sourceCaveat } }
}

function fieldView({ place, before, after, lines }: ShownField): JsonObject {
  return { field: place, ...definedFields({ before, after, lines: lines && textsOf(lines) }) }
}

function textsOf({ rows, remarks }: ContentDifference): readonly string[] {
  return [
    ...remarks,
    ...rows.map((row) =>
      'leftOut' in row
        ? `... ${row.leftOut} unchanged lines`
        : `${row.mark} ${row.parts.map(({ text }) => text).join('')}`,
    ),
  ]
}
