/** Keeps the data of Secrets out of a release, because the log is permanent and many people read it. */
import { isObject, membersOf, textOf } from '../../base/unknown-json.js'
import type { Json, JsonObject } from '../../core/signing/index.js'
import type { ManifestObject } from './release.js'

/** A shorter value, such as `true` or `admin`, turns up in an annotation by chance. */
const quotedLengthMin = 8

/** Returns a Secret with only its metadata, type and key names, and any other object as it is. */
export function withoutSecretData({ name, object }: ManifestObject): JsonObject {
  if (name.group !== '' || name.kind !== 'Secret') return object
  const { apiVersion = null, type, data, stringData } = object
  const keys = Object.keys({ ...membersOf(data), ...membersOf(stringData) })
  const values = [
    ...Object.values(membersOf(data)).flatMap((value) => [textOf(value), decoded(textOf(value))]),
    ...Object.values(membersOf(stringData)).map(textOf),
  ].filter((value) => value.length >= quotedLengthMin)
  const { annotations, ...metadata } = object['metadata'] as JsonObject
  // Other tools than kubectl keep a copy of the object in an annotation too.
  const isCopy = (text: string): boolean =>
    /"(data|stringData)"\s*:/.test(text) || values.some((value) => text.includes(value))
  const kept = Object.entries(membersOf(annotations) as JsonObject).filter(
    ([, text]) => !isCopy(textOf(text)),
  )
  return {
    apiVersion,
    kind: 'Secret',
    metadata: { ...metadata, ...(kept.length > 0 && { annotations: Object.fromEntries(kept) }) },
    ...(type != null && { type }),
    data: Object.fromEntries(keys.map((key) => [key, ''])),
  }
}

function decoded(base64: string): string {
  return Buffer.from(base64, 'base64').toString()
}

/**
 * Reports whether data of a Secret is left: one inside another object, or with a mistyped kind or version. That cannot
 * be removed, since the object around it is applied.
 */
export function holdsSecretData(value: Json): boolean {
  if (typeof value !== 'object' || value === null) return false
  if (isObject(value) && /^\W*secrets?\W*$/i.test(textOf(value['kind']).normalize('NFKC'))) {
    const data = [value['data'], value['stringData']].flatMap((each) =>
      Object.values(membersOf(each)),
    )
    if (data.some((each) => each !== '')) return true
  }
  return Object.values(value).some(holdsSecretData)
}
