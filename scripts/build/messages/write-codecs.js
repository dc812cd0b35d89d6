/**
 * Writes the text of src/wire/generated/codecs.ts. For each message, `readX` checks what protobufjs has decoded and
 * returns the value, and `writeX` returns what protobufjs encodes. For each service there is a table of its methods.
 */
import { lowerFirst } from './read-protos.js'
import { hiddenOf, isBareCase, isOptional, underOf } from './write-types.js'

const head = `import { answerCodec, asItIs, requestCodec } from '../api/codec.js'
import * as convert from '../api/conversions.js'
import { atMost, exactly, present, word } from '../api/field-checks.js'
import * as limits from '../limits.js'
import { countersign, malformed, ownBytes, safeInteger } from '../protobuf.js'
import * as messages from './messages.js'

type Draft<T> = { -readonly [Key in keyof T]?: T[Key] }
`

export function codecsText({ services, shapes }) {
  const writers = shapes.filter((shape) => !isPlain(shape)).map(writer)
  return [head, ...shapes.map(reader), ...writers, ...services.map(methodTable)].join('\n')
}

const block = (start, lines, end = '}') =>
  `${start} {\n${lines.map((line) => `  ${line}\n`).join('')}${end}\n`

/** How errors name a message and a field: `The signed message`, and `hello.nodeId`. */
const subjectOf = (name) =>
  `The${name.replaceAll(/[A-Z]/g, (capital) => ` ${capital.toLowerCase()}`)}`
const labelOf = ({ owner, name }) => `${lowerFirst(owner)}.${name}`

// ---- reading ----------------------------------------------------------------------------------

function reader({ name, wireName, cases, members }) {
  const type = `messages.${name}`
  const wire = `${members?.length === 0 ? '_' : ''}wire: ${wireName}.$Properties`
  const lines = cases ? readCases(name, cases) : readMembers(type, members)
  return block(`export function read${name}(${wire}): ${type}`, lines)
}

function readCases(name, cases) {
  const lines = cases.map((field) => {
    const kind = `kind: '${field.as}'`
    if (isBareCase(field)) return `if (wire.${field.name} === true) return { ${kind} }`
    const under = underOf(field)
    const value = converted(field, readValue(field, `wire.${field.name}`))
    return `if (wire.${field.name} != null) return { ${kind}, ${under ? `${under}: ` : '...'}${value} }`
  })
  return [...lines, `throw malformed('${subjectOf(name)} is of no known kind')`]
}

/** The members keep the order of the .proto file. Those before the first that may be absent make one literal. */
function readMembers(type, members) {
  const steps = members.map((member) => readMember(member, members))
  const end = steps.findIndex(({ statement }) => statement !== undefined)
  const first = steps.slice(0, end < 0 ? undefined : end)
  const literal = `{ ${first.map(({ as, value }) => `${as}: ${value}`).join(', ')} }`
  if (end < 0) return [`return ${literal}`]
  // A message that begins with a spread one takes over its new object.
  const start = end === 0 ? steps[0].spread : undefined
  const rest = steps
    .slice(start === undefined ? end : 1)
    .map(({ as, value, statement }) => statement ?? `value.${as} = ${value}`)
  return [`const value: Draft<${type}> = ${start ?? literal}`, ...rest, `return value as ${type}`]
}

/** Returns the member's value, or a statement if it is not simply assigned. */
function readMember({ as, field, group, union }, members) {
  if (union) return { as, value: `read${union.name}(wire)` }
  if (group) {
    const value = `{ ${group.map((each) => `${each.as}: ${readField(each)}`).join(', ')} }`
    const key = group.find(({ isKey }) => isKey)
    if (key === undefined) return { as, value }
    const checks = group.filter((each) => each !== key).map(readField)
    return { statement: `if (${isSet(key)}) value.${as} = ${value}; else ${checks.join(', ')}` }
  }
  if (isOptional(field)) {
    const value = converted(field, readValue(field, `wire.${field.name}`))
    return { statement: `if (${isSet(field)}) value.${as} = ${value}` }
  }
  if (!field.isSpread) return { as, value: readField(field) }
  const hidden = hiddenOf(field, members).map((name) => `${name}: _${name}`)
  const whole = readField(field)
  const spread = hidden.length > 0 ? `(({ ${hidden.join(', ')}, ...own }) => own)(${whole})` : whole
  return { spread, statement: `Object.assign(value, ${spread})` }
}

function isSet({ name, isList, isExplicit, scalar }) {
  if (isList || (scalar?.name === 'bytes' && !isExplicit)) return `wire.${name}?.length`
  return isExplicit ? `wire.${name} != null` : `wire.${name}`
}

/** For a field whose member is always there. */
function readField(field) {
  const { name, owner, isList, scalar, orNull } = field
  const wire = `wire.${name}`
  if (orNull) return converted(field, `${isSet(field)} ? ${readValue(field, wire)} : null`)
  const source =
    isList || scalar
      ? `(${wire} ?? ${isList ? '[]' : scalar.empty})`
      : `present(${wire}, '${subjectOf(owner)} has no ${name}')`
  return converted(field, readValue(field, source))
}

function readValue(field, source) {
  const { name, owner, isList, max, length } = field
  const tooLong = isList
    ? `${subjectOf(owner)} has too many ${name}`
    : `${labelOf(field)} is too long`
  let checked = source
  if (max) checked = `atMost(${checked}, limits.${max}, '${tooLong}')`
  if (length) checked = `exactly(${checked}, ${length}, '${labelOf(field)}')`
  return eachItem(field, checked, readItem)
}

function readItem(field, source) {
  const { shape, scalar, words, isKept } = field
  if (shape)
    return `${shape.byHand ? `convert.${shape.byHand.read}` : `read${shape.name}`}(${source})`
  if (words) return `word(${source}, messages.${words}, '${labelOf(field)}')`
  if (scalar.name === 'uint64') return `safeInteger(${source}, '${labelOf(field)}')`
  return scalar.name === 'bytes' && isKept ? `ownBytes(${source})` : source
}

const converted = ({ read }, value) => (read ? `convert.${read}(${value})` : value)

function eachItem(field, source, change) {
  if (!field.isList) return change(field, source)
  const item = change(field, 'each')
  return item === 'each' ? source : `${source}.map((each) => ${item})`
}

// ---- writing ----------------------------------------------------------------------------------

/** True if protobufjs can encode the value itself, without a copy. A part cannot, or its other fields would be sent. */
function isPlain({ isWhole, members }) {
  if (!isWhole || members === undefined) return false
  return members.every(
    ({ as, field }) =>
      as === field?.name &&
      !field.isSpread &&
      !field.write &&
      (!field.shape || isPlain(field.shape)),
  )
}

function writer({ name, cases, members }) {
  const start = `export function write${name}(value: messages.${name}): object`
  if (members) return block(start, ['return {', ...members.flatMap(writeMember), '}'])
  const lines = cases.map((field) => {
    const under = underOf(field)
    const value = isBareCase(field) ? 'true' : writeValue(field, under ? `value.${under}` : 'value')
    return `  case '${field.as}': return { ${field.name}: ${value} }`
  })
  return block(start, ['switch (value.kind) {', ...lines, '}'])
}

function writeMember({ as, field, group, union }) {
  if (union) return [`  ...write${union.name}(value.${as}),`]
  if (field) return [writeField(field, field.isSpread ? 'value' : `value.${as}`)]
  const dot = group.some(({ isKey }) => isKey) ? '?.' : '.'
  return group.map((each) => writeField(each, `value.${as}${dot}${each.as}`))
}

function writeField(field, source) {
  const value = writeValue(field, source)
  const mayFail = isOptional(field) && value !== source
  return `  ${field.name}: ${mayFail ? `${source} == null ? null : ` : ''}${value},`
}

function writeValue(field, source) {
  const given = field.write ? `convert.${field.write}(${source})` : source
  if (!field.orNull || writeItem(field, given) === given) return eachItem(field, given, writeItem)
  return `((each) => (each === null ? null : ${writeItem(field, 'each')}))(${given})`
}

function writeItem({ shape }, source) {
  if (shape === undefined || isPlain(shape)) return source
  return `${shape.byHand ? `convert.${shape.byHand.write}` : `write${shape.name}`}(${source})`
}

// ---- services ---------------------------------------------------------------------------------

function methodTable({ name, methods }) {
  const codec = (make, shape) => {
    const write = isPlain(shape) ? 'asItIs' : `write${shape.name}`
    return `/* @__PURE__ */ ${make}(() => ${shape.wireName}, read${shape.name}, ${write})`
  }
  const lines = methods.flatMap((method) => [
    `${lowerFirst(method.name)}: {`,
    `  path: '${method.path}',`,
    `  requestStream: ${method.requestStream},`,
    `  responseStream: ${method.responseStream},`,
    `  request: ${codec('requestCodec', method.request)},`,
    `  response: ${codec('answerCodec', method.response)},`,
    '},',
  ])
  return block(`export const ${lowerFirst(name)}Methods =`, lines)
}
