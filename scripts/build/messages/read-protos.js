/**
 * Reads the services and their messages from the .proto files, with the marks in their comments and the exceptions of
 * shapes.js. Marks are comments and not options, so that no other generator needs to know them.
 */
import path from 'node:path'
import protobuf from 'protobufjs'
import { byHand, fields as exceptions, parts } from './shapes.js'

/** For each scalar: its type in TypeScript, and its value when it is not sent. */
const scalars = {
  string: { type: 'string', empty: "''" },
  bool: { type: 'boolean', empty: 'false' },
  uint32: { type: 'number', empty: '0' },
  uint64: { type: 'number', empty: '0' },
  double: { type: 'number', empty: '0' },
  bytes: { type: 'Uint8Array', empty: 'new Uint8Array()' },
}

/** What follows each mark. docs/reference/protocol.md#marks explains them. */
const markForms = {
  omitEmpty: /^$/,
  required: /^$/,
  words: /^[\w -]+(, [\w -]+)*$/,
  like: /^\w+\.\w+$/,
  max: /^\w+Max$/,
  length: /^\d+$/,
}

export const lowerFirst = (name) => name[0].toLowerCase() + name.slice(1)
const upperFirst = (name) => name[0].toUpperCase() + name.slice(1)

/** Returns the services, the shapes of all that they send, and the lists of words by the name of their constant. */
export function readProtos(folder, files) {
  // The parser keeps one comment of a field: the one above it, or the one behind it.
  const root = load(folder, files, false)
  const withTrailing = load(folder, files, true)
  const shapes = new Map()
  const wordLists = new Map()
  const unused = new Set(
    Object.entries(exceptions).flatMap(([message, row]) =>
      Object.keys(row).map((name) => `${message}.${name}`),
    ),
  )

  function marksOf(field) {
    const trailing = withTrailing.lookupType(field.parent.fullName).fields[field.name].comment
    return parseMarks(field, `${field.comment ?? ''}\n${trailing ?? ''}`)
  }

  function wordListOf(field) {
    const { words, like } = marksOf(field)
    if (like !== undefined) {
      const [message, name] = like.split('.')
      const other = root.lookupType(`countersign.v1.${message}`).fields[name]
      return (other && wordListOf(other)) ?? fail(field, `${like} has no @words`)
    }
    if (words === undefined) return undefined
    const constant = `${lowerFirst(field.parent.name)}${upperFirst(field.name)}Words`
    wordLists.set(constant, words.split(', '))
    return constant
  }

  function fieldOf(field) {
    const { name, parent, resolvedType, repeated } = field
    const exception = exceptions[parent.name]?.[name] ?? {}
    unused.delete(`${parent.name}.${name}`)
    const isMessage = resolvedType instanceof protobuf.Type
    if (field.map || !(isMessage || field.type in scalars)) fail(field, 'its type is not supported')
    const marks = marksOf(field)
    const isSingleMessage = isMessage && !repeated
    const isExplicit = field.options?.proto3_optional === true
    const words = wordListOf(field)
    if ('required' in marks && !isSingleMessage) fail(field, '@required is for one message')
    if (words !== undefined && field.type !== 'string') fail(field, '@words is for strings')
    return {
      as: name,
      isKept: parent.fullName.includes('.peer.'),
      ...exception,
      name,
      owner: parent.name,
      comment: withoutMarks(field.comment),
      oneof: isExplicit ? undefined : field.partOf?.name,
      scalar: isMessage ? undefined : { name: field.type, ...scalars[field.type] },
      shape: isMessage ? shapeOf(resolvedType, exception.part) : undefined,
      isList: repeated,
      isExplicit,
      mayBeAbsent: isSingleMessage ? !('required' in marks) : isExplicit || 'omitEmpty' in marks,
      words,
      max: marks.max,
      length: marks.length,
    }
  }

  function shapeOf(message, name = message.name) {
    if (name in byHand) return { name, byHand: byHand[name] }
    const wireName = message.fullName.slice(1)
    const known = shapes.get(name)
    if (known?.wireName === wireName) return known
    if (known !== undefined) fail(message, `${known.wireName} has the same name`)
    const shape = { name, wireName, comment: message.comment ?? '', isWhole: !(name in parts) }
    shapes.set(name, shape)
    const { only, without = [] } = parts[name] ?? {}
    const stranger = (only ?? without).find((each) => !(each in message.fields))
    if (stranger !== undefined) fail(message, `the part ${name} names ${stranger}, which it lacks`)
    const own = message.fieldsArray
      .filter((field) => only?.includes(field.name) ?? !without.includes(field.name))
      .map(fieldOf)
    const [{ oneof } = {}] = own
    if (oneof !== undefined && own.every((field) => field.oneof === oneof)) shape.cases = own
    else shape.members = membersOf(shape, own)
    return shape
  }

  /** A member is a field, a group of fields, or the union of a `oneof`. It stands where its first field does. */
  function membersOf({ name, wireName }, own) {
    const sets = new Map()
    for (const field of own) {
      const key = field.oneof ?? field.group ?? field.name
      sets.set(key, [...(sets.get(key) ?? []), field])
    }
    return [...sets].map(([key, set]) => {
      const [field] = set
      if (field.group !== undefined) return { as: key, group: set }
      if (field.oneof === undefined) return { as: field.as, field }
      const union = { name: name + upperFirst(key), wireName, comment: '', cases: set }
      shapes.set(union.name, union)
      return { as: key, union }
    })
  }

  const services = servicesIn(root.lookup('countersign')).map((service) => ({
    name: service.name,
    methods: service.methodsArray.map((method) => ({
      name: method.name,
      path: `/${service.fullName.slice(1)}/${method.name}`,
      requestStream: method.requestStream === true,
      responseStream: method.responseStream === true,
      request: shapeOf(method.resolvedRequestType),
      response: shapeOf(method.resolvedResponseType),
    })),
  }))
  for (const [name, { of }] of Object.entries(parts)) {
    shapeOf(root.lookupType(`countersign.v1.${of}`), name)
  }
  if (unused.size > 0) throw new Error(`shapes.js: no service sends ${[...unused].join(', ')}.`)
  return { services, shapes: [...shapes.values()], wordLists }
}

function load(folder, files, preferTrailingComment) {
  const root = new protobuf.Root()
  root.resolvePath = (_importer, file) => path.join(folder, file)
  return root.loadSync(files, { alternateCommentMode: true, preferTrailingComment }).resolveAll()
}

function servicesIn(namespace) {
  if (namespace instanceof protobuf.Service) return [namespace]
  return (namespace.nestedArray ?? []).flatMap(servicesIn)
}

/** A misspelt mark fails the build, because it could drop a check unnoticed. */
function parseMarks(field, comments) {
  const marks = {}
  for (const [, name, rest] of comments.matchAll(/(?<!\S)@(\w+)([^@\n]*)/g)) {
    if (!markForms[name]?.test(rest.trim())) fail(field, `"@${name}${rest.trimEnd()}" is no mark`)
    marks[name] = rest.trim()
  }
  return marks
}

const withoutMarks = (comment) => (comment ?? '').replaceAll(/(?<!\S)@.*/g, '').trim()

function fail({ fullName }, why) {
  throw new Error(`${fullName.slice(1)}: ${why}.`)
}
