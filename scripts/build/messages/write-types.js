/** Writes the text of src/wire/generated/messages.ts: a type for each message, and the lists of words. */
import { byHand, fields } from './shapes.js'

export function typesText({ shapes, wordLists }) {
  const own = new Set(shapes.map(({ name }) => name))
  const given = [byHand, ...Object.values(fields)].flatMap((rows) => Object.values(rows))
  const imported = new Set(given.flatMap(({ type }) => type?.match(/^\w+/) ?? []))
  return [
    `import type { ${[...imported].filter((name) => !own.has(name)).join(', ')} } from '../api/types.js'`,
    ...[...wordLists].map(
      ([name, words]) => `export const ${name} = ${JSON.stringify(words)} as const`,
    ),
    ...shapes.map(
      (shape) => `\n${doc(shape.comment, '')}export type ${shape.name} = ${typeOf(shape)}`,
    ),
    '',
  ].join('\n')

  function typeOf({ cases, members }) {
    if (cases) return cases.map((field) => `\n  | ${caseType(field)}`).join('')
    const spread = members.filter(({ field }) => field?.isSpread)
    const others = members.filter((member) => !spread.includes(member))
    const types = spread.map(({ field }) => {
      const hidden = hiddenOf(field, members).map((name) => `'${name}'`)
      return hidden.length > 0
        ? `Omit<${valueType(field)}, ${hidden.join(' | ')}>`
        : valueType(field)
    })
    if (others.length > 0 || spread.length === 0) types.push(objectType(others, ''))
    return types.join(' & ')
  }

  function caseType(field) {
    const kind = `readonly kind: '${field.as}'`
    if (isBareCase(field)) return `{ ${kind} }`
    const under = underOf(field)
    return under === undefined
      ? `({ ${kind} } & ${valueType(field)})`
      : `{ ${kind}; readonly ${under}: ${valueType(field)} }`
  }

  function objectType(members, indent) {
    const inner = `${indent}  `
    const lines = members.map(({ as, field, group, union }) => {
      if (union) return `${inner}readonly ${as}: ${union.name}\n`
      if (group) {
        const mark = group.some(({ isKey }) => isKey) ? '?' : ''
        const nested = group.map((each) => ({ as: each.as, field: each }))
        return `${inner}readonly ${as}${mark}: ${objectType(nested, inner)}\n`
      }
      const mark = isOptional(field) ? '?' : ''
      return `${doc(field.comment, inner)}${inner}readonly ${as}${mark}: ${valueType(field)}\n`
    })
    return `{\n${lines.join('')}${indent}}`
  }

  function valueType({ type, words, scalar, shape, isList, orNull }) {
    if (type !== undefined) return type
    const union = wordLists.get(words)?.map((word) => `'${word}'`)
    const item = union?.join(' | ') ?? scalar?.type ?? shape.byHand?.type ?? shape.name
    if (isList) return `readonly ${union ? `(${item})` : item}[]`
    return orNull ? `${item} | null` : item
  }
}

/** True if the value lacks this member while the field is empty. */
export const isOptional = (field) => field.mayBeAbsent && !field.orNull

/** A `bool` in a `oneof` only names its case. */
export const isBareCase = (field) => field.scalar?.name === 'bool'

/** The member that holds a case of a `oneof`; undefined if its members stand beside `kind`. */
export const underOf = (field) => field.under ?? (field.scalar && field.as)

/** The members of a spread field that the enclosing message has itself. */
export function hiddenOf(field, members) {
  const inner = new Set(field.shape.members?.map(({ as }) => as))
  return members.filter((each) => !each.field?.isSpread && inner.has(each.as)).map(({ as }) => as)
}

function doc(comment, indent) {
  const text = comment.replaceAll('\n', ' ').replaceAll('*/', '*\\/')
  return text === '' ? '' : `${indent}/** ${text} */\n`
}
