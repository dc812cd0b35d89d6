/**
 * Loads a node's configuration. Precedence: defaults < file < environment. The result has absolute paths, is
 * validated as a whole, and is frozen.
 */
import { readFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import type { DefinedError } from 'ajv'
import { CountersignError, messageOf } from '../../../base/errors.js'
import { tryParseJson } from '../../../base/parse-json.js'
import { decodeText } from '../../../base/text.js'
import { splitList } from '../../../base/typed-text.js'
import { isObject } from '../../../base/unknown-json.js'
import { nearest } from '../../../base/nearest.js'
import { pasteFaultInJson } from '../../../base/pasted-text.js'
import {
  environmentName,
  patternWords,
  schemaOf,
  settingKeys,
  settingOf,
  type NodeConfig,
  type ConfigSetting,
  type SettingKey,
} from './schema.js'

type Environment = Readonly<Record<string, string | undefined>>

interface ConfigSources {
  /** The JSON file. Relative paths in it are resolved against its folder. */
  readonly file: string
  readonly environment?: Environment
}

/** Throws CONFIG_INVALID, naming the key and the fix. */
export async function loadNodeConfig(sources: ConfigSources): Promise<NodeConfig> {
  const environment = sources.environment ?? {}
  const given = await readValues(sources.file)
  const environmentNames = new Map(settingKeys.map((key) => [environmentName(key), key]))
  for (const [name, text] of Object.entries(environment)) {
    const key = environmentNames.get(name)
    // An environment file saved on Windows leaves a carriage return at the end of each value.
    if (key !== undefined && text !== undefined) given.set(key, parse(key, text.trim(), name))
    else refuseMisspelt(name, [...environmentNames.keys()])
  }
  return finish(given, dirname(resolve(sources.file)), environment)
}

type Values = Map<SettingKey, unknown>

async function readValues(file: string): Promise<Values> {
  const unusable = (why: string, cause?: unknown): CountersignError =>
    new CountersignError('CONFIG_INVALID', `The configuration file ${file} ${why}.`, {
      details: { file },
      cause,
    })
  const bytes = await readFile(file).catch((cause: unknown) => {
    throw unusable(`cannot be read: ${messageOf(cause)}`, cause)
  })
  const decoded = decodeText(bytes)
  if (decoded.kind === 'refused') throw unusable(decoded.why)
  let parsed: unknown
  try {
    parsed = JSON.parse(decoded.text)
  } catch (cause) {
    throw unusable(`is not JSON: ${pasteFaultInJson(decoded.text) ?? messageOf(cause)}`, cause)
  }
  const values: Values = new Map()
  collect(parsed, '', values)
  return values
}

function collect(value: unknown, at: string, into: Values): void {
  if (!isObject(value)) {
    throw invalid(
      at,
      at === '' ? 'must be a JSON object' : 'must be an object with keys of its own',
    )
  }
  for (const [name, inner] of Object.entries(value)) {
    const path = at === '' ? name : `${at}.${name}`
    const isSection = settingKeys.some((key) => key.startsWith(`${path}.`))
    if (isSection) collect(inner, path, into)
    else into.set(knownKey(path), inner)
  }
}

function knownKey(path: string): SettingKey {
  const found = settingKeys.find((key) => key === path)
  if (found !== undefined) return found
  const close = nearest(path, settingKeys)
  const hint = close === null ? '' : ` Did you mean \`${close}\`?`
  throw new CountersignError('CONFIG_INVALID', `There is no key \`${path}\`.${hint}`, {
    details: close === null ? { key: path } : { key: path, nearest: close },
  })
}

/** Refuses an unknown variable with a section's prefix. Others, such as COUNTERSIGN_DIR, are read elsewhere. */
function refuseMisspelt(name: string, known: readonly string[]): void {
  if (!name.startsWith('COUNTERSIGN_')) return
  const sections = new Set(settingKeys.filter((key) => key.includes('.')).map(sectionPrefix))
  if (![...sections].some((prefix) => name.startsWith(prefix))) return
  if (name === testSwitch || serviceLink.test(name)) return
  const close = nearest(name, known)
  const hint = close === null ? '' : ` Did you mean ${close}?`
  throw new CountersignError('CONFIG_INVALID', `There is no setting ${name}.${hint}`, {
    details: { variable: name },
  })
}

function sectionPrefix(key: string): string {
  return `COUNTERSIGN_${(key.split('.')[0] ?? '').toUpperCase()}_`
}

/**
 * The real build knows the test options, so that tests run what ships. They also need this variable, so that one line of
 * configuration cannot enable them in production. No test option may change how an entry is applied.
 */
const testSwitch = 'COUNTERSIGN_TEST_OPTIONS'

/** Variables that Kubernetes sets for each Service in a namespace, such as one named countersign-http. */
const serviceLink = /_SERVICE_(HOST|PORT(_\w+)?)$|_PORT(_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)?$/

function parse(key: SettingKey, text: string, source: string): unknown {
  const mustBe = (what: string): CountersignError =>
    invalid(key, `must be ${what}, not ${JSON.stringify(text)} (${source})`)
  switch (settingOf(key).type) {
    case 'string':
      if (text !== '') return text
      throw invalid(key, `must not be empty: give ${source} a value, or remove it`)
    case 'integer':
      if (/^-?\d+$/.test(text)) return Number(text)
      throw mustBe('a whole number')
    case 'boolean':
      if (text === 'true' || text === 'false') return text === 'true'
      throw mustBe('true or false')
    case 'array': {
      const list = tryParseJson(text)
      if (list !== undefined) return list
      throw mustBe('a JSON array')
    }
    case 'object':
      return Object.fromEntries(
        splitList(text).map((pair) => {
          const [id, address] = pair.split('=')
          if (id === undefined || address === undefined) throw mustBe('node=host:port,...')
          return [id.trim(), address.trim()]
        }),
      )
  }
}

async function finish(given: Values, base: string, environment: Environment): Promise<NodeConfig> {
  const effective: Record<string, unknown> = {}
  const chosen: Values = new Map()
  for (const key of settingKeys) {
    const setting: ConfigSetting = settingOf(key)
    const value = valueOf(key, setting, given)
    if (value === undefined && setting.isOptional === true) continue
    if (value === undefined) throw invalid(key, 'is missing')
    const resolved = withPaths(setting, value, base)
    set(effective, key, resolved)
    if (given.has(key) || setting.defaultsTo !== undefined) chosen.set(key, resolved)
  }
  await checkValues(chosen)
  const config = effective as unknown as NodeConfig
  checkTogether(config, environment)
  return deepFreeze(config)
}

/** Resolves paths against the folder of the configuration file, including each `secretFile` in a list. */
function withPaths(setting: ConfigSetting, value: unknown, base: string): unknown {
  // An empty path would become the folder itself. It is left for the schema to refuse.
  if (setting.isPath && typeof value === 'string' && value !== '') return resolve(base, value)
  if (setting.items?.properties?.['secretFile'] === undefined || !Array.isArray(value)) return value
  return value.map((one: unknown) => {
    if (typeof one !== 'object' || one === null || !('secretFile' in one)) return one
    const { secretFile } = one
    return typeof secretFile === 'string' ? { ...one, secretFile: resolve(base, secretFile) } : one
  })
}

function valueOf(key: SettingKey, setting: ConfigSetting, given: Values): unknown {
  if (given.has(key)) return given.get(key)
  if (setting.type === 'object') return {}
  if (setting.type === 'array') return []
  if (setting.defaultsTo !== undefined) {
    const source = knownKey(setting.defaultsTo)
    return valueOf(source, settingOf(source), given)
  }
  return setting.default
}

function set(target: Record<string, unknown>, key: string, value: unknown): void {
  const [first = '', second] = key.split('.')
  if (second === undefined) target[first] = value
  else ((target[first] ??= {}) as Record<string, unknown>)[second] = value
}

/** Compiling a schema takes far longer than this one check, so it has only the keys of `values`. */
async function checkValues(values: Values): Promise<void> {
  const { Ajv } = await import('ajv')
  // `verbose` puts the value into an error.
  const ajv = new Ajv({
    meta: false,
    validateSchema: false,
    code: { optimize: false },
    verbose: true,
  })
  const properties = Object.fromEntries(
    [...values.keys()].map((key) => [key, schemaOf(settingOf(key))]),
  )
  ajv.validate({ type: 'object', properties }, Object.fromEntries(values))
  const [fault] = (ajv.errors ?? []) as DefinedError[]
  if (fault !== undefined) throw invalid(keyAt(fault.instancePath), brokenRuleOf(fault))
}

/** Turns a JSON Pointer such as `/members/0/id` into `members.0.id`. */
const keyAt = (pointer: string): string =>
  pointer.slice(1).replaceAll('/', '.').replaceAll('~1', '/').replaceAll('~0', '~')

function brokenRuleOf({ keyword, params, data, message = 'is invalid' }: DefinedError): string {
  if (keyword === 'enum') return `must be one of ${params.allowedValues.join(', ')}`
  if (keyword === 'minLength') return 'must not be empty'
  const words = keyword === 'pattern' ? patternWords.get(params.pattern) : undefined
  return words === undefined ? message : `must be ${words}, not ${JSON.stringify(data)}`
}

function checkTogether(config: NodeConfig, environment: Environment): void {
  const { raft, test } = config
  if (raft.electionTicksMin <= raft.heartbeatTicks) {
    throw invalid('raft.electionTicksMin', 'must be greater than raft.heartbeatTicks')
  }
  if (raft.electionTicksMax <= raft.electionTicksMin) {
    throw invalid('raft.electionTicksMax', 'must be greater than raft.electionTicksMin')
  }
  if (raft.inflightBytesMax < raft.appendBytesMax) {
    throw invalid('raft.inflightBytesMax', 'must be at least raft.appendBytesMax')
  }
  if (config.join !== (config.incarnation !== undefined)) {
    throw invalid('incarnation', 'must be set if `join` is true, and only then')
  }
  const { listen, advertise, tls } = config
  if ((tls.pageCertificateFile === undefined) !== (tls.pageKeyFile === undefined)) {
    throw invalid('tls.pageKeyFile', 'must be set if `tls.pageCertificateFile` is, and only then')
  }
  if (tls.pageCertificateFile !== undefined && listen.page === undefined) {
    throw invalid('listen.page', 'is missing, so `tls.pageCertificateFile` would not be used')
  }
  if (listen.page !== undefined && advertise.page === undefined) {
    throw invalid('advertise.page', 'must give the URL at which people open `listen.page`')
  }
  for (const option of ['admitForged', 'powerCut'] as const) {
    if (!test[option] || environment[testSwitch] === '1') continue
    throw invalid(`test.${option}`, `is only for tests and needs ${testSwitch}=1`)
  }
}

function invalid(key: string, rule: string): CountersignError {
  const name = key === '' ? 'The configuration' : `\`${key}\``
  return new CountersignError(
    'CONFIG_INVALID',
    `${name} ${rule}. docs/reference/configuration.md lists every key.`,
    { details: { key } },
  )
}

function deepFreeze<T extends object>(value: T): T {
  for (const inner of Object.values(value)) {
    if (typeof inner === 'object' && inner !== null) deepFreeze(inner as object)
  }
  return Object.freeze(value)
}
