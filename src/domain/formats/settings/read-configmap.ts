/** Reads the `data` of a Kubernetes ConfigMap. Its name, labels and annotations are not settings. */
import { isRawMap, ParseError, PlainValue, type RawMap, type RawValue } from './raw-value.js'

export function dataOfConfigMap(document: RawValue): RawMap {
  if (!isRawMap(document) || textOf(document.get('kind')) !== 'ConfigMap') {
    throw new ParseError('it is not a ConfigMap: "kind: ConfigMap" is missing')
  }
  if (mappingAt(document, 'binaryData').size > 0) {
    throw new ParseError('binaryData is not read. Move it to a ConfigMap of its own')
  }
  return new Map(
    [...mappingAt(document, 'data')].map(([name, value]) => {
      const text = textOf(value)
      if (text !== undefined) return [name, text]
      throw new ParseError(`data.${name} is not a string, as Kubernetes demands. Put it in quotes`)
    }),
  )
}

function mappingAt(document: RawMap, field: string): RawMap {
  const value = document.get(field) ?? null
  if (isRawMap(value)) return value
  if (value === null || (value instanceof PlainValue && value.value === null)) return new Map()
  throw new ParseError(`${field} is not a mapping of names to strings`)
}

function textOf(value: RawValue | undefined): string | undefined {
  const scalar = value instanceof PlainValue ? value.inFormat : value
  return typeof scalar === 'string' ? scalar : undefined
}
