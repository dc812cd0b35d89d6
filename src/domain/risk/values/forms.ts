import { isBoolean, readValue, type ValueReading } from './read-value.js'

/** The kind of value that a key takes. */
export type ValueForm =
  | 'switch'
  | 'count'
  | 'number'
  | 'duration'
  /** A number of bytes, or a share of a total. */
  | 'size'
  /** A count or a length in whole units. */
  | 'extent'
  /** Any number, with or without a unit. */
  | 'amount'
  | 'port'
  /** A port number, or the name of a container's port. */
  | 'named port'
  /** The published ports of a container: `127.0.0.1:8000:80/tcp`, `3000-3005`. */
  | 'port mappings'
  | 'host'
  | 'url'
  | 'path'
  | 'permissions'
  | 'class'
  /** A class with its package. */
  | 'full class'
  | 'log level'
  | 'tls version'

/** Returns undefined if the value fits the form. Empty values and references always fit. */
export function mismatchOf(form: ValueForm, text: string): Mismatch | undefined {
  const { kind } = readValue(text)
  return kind === 'empty' || kind === 'reference' ? undefined : checksByForm[form](text)
}

export const fits = (form: ValueForm, text: string): boolean => mismatchOf(form, text) === undefined

const checksByForm: Readonly<Record<ValueForm, (text: string) => Mismatch | undefined>> = {
  switch: (text) =>
    isBoolean(text) || /^[01]$/.test(text) || isListOfParts(text)
      ? undefined
      : mismatch(
          'type',
          'is not a boolean',
          'Use true or false, or the words that this system has for them.',
        ),
  count: (text) => quantity(text, ['int']),
  number: (text) => quantity(text, ['int', 'fraction', 'percentage']),
  // A duration without a unit must be a whole number.
  duration: (text) =>
    cronLine.test(text) || /^\d+\.0$/.test(text)
      ? undefined
      : quantity(text, ['int', 'measure', 'clock']),
  size: extent,
  extent,
  amount: (text) => quantity(text, ['int', 'fraction', 'percentage', 'measure', 'clock']),
  port: (text) => eachOf(text, portMismatch),
  'named port': (text) =>
    /^(?=.*[a-z])[a-z\d-]{1,15}$/.test(text) ? undefined : portMismatch(text),
  'port mappings': (text) => eachOf(text, mappingMismatch),
  host: (text) => eachOf(text, hostMismatch),
  url: (text) => eachOf(text, severalHosts.test(text) ? hostMismatch : urlMismatch),
  path: (text) => eachOf(text, pathMismatch),
  permissions: (text) =>
    fileMode.test(text)
      ? undefined
      : mismatch('range', 'is not a file mode', 'Write it in octal, each digit from 0 to 7: 0750.'),
  class: (text) =>
    eachOf(text, (item) =>
      /^[a-z][\w.$-]*$/i.test(item) && !/^[A-Z0-9]+_[A-Z0-9_]+$/.test(item)
        ? undefined
        : mismatch('type', 'is not a class name', 'Write the full name: org.example.Name.'),
    ),
  'full class': (text) =>
    eachOf(text, (item) =>
      /^[\w$]+(\.[\w$]+)+$/.test(item)
        ? undefined
        : mismatch(
            'type',
            'is a class without its package',
            'Write the full name: org.example.Name.',
          ),
    ),
  'log level': (text) =>
    logLevel.test(text)
      ? undefined
      : mismatch('choice', 'is not a log level', 'Use a level such as info or warn.'),
  'tls version': (text) =>
    tlsVersions.test(text)
      ? undefined
      : mismatch('choice', 'is not a TLS version', 'Write TLSv1.2 or TLSv1.3.'),
}

/** One URL of a cluster: `mongodb://a,b,c/db`. */
const severalHosts = /^[a-z][a-z0-9+.-]*:\/\/[^/,]+(,[\w.-]+(:\d+)?)+(\/|$)/i

const fileMode =
  /^([0-7]{1,5}|0o[0-7]+|([r-][w-][xsStT-]){3}|[ugoa]*[+=-][rwxXst]+(,[ugoa]*[+=-][rwxXst]+)*)$/

const logLevel =
  /^(all|trace|debug|verbose|info|notice|warn|warning|error|err|crit|critical|alert|emerg|fatal|panic|off|none|\d)$/i

const tlsVersions = /^["'[(]*((all|[+-]?D?(TLS|SSL)(v?\d([._]\d)?)?)[\s,:"'\])]*)+$/i

/** Accepts a list of the features that are switched on, as in `monitoring_enabled: [logs, metrics]`. */
function isListOfParts(text: string): boolean {
  const items = text.split(',').map((item) => item.trim())
  const isPart = (item: string) => /^[a-z][\w-]*$/i.test(item) && !isBoolean(item)
  return items.length > 1 && items.every(isPart)
}

function eachOf(text: string, check: (item: string) => Mismatch | undefined): Mismatch | undefined {
  for (const item of text.split(',')) {
    const found = item.trim() === '' ? undefined : check(item.trim())
    if (found !== undefined) return found
  }
  return undefined
}

/** A fraction below 1 is accepted as a share of a total. */
function extent(text: string): Mismatch | undefined {
  return /^0?\.\d+$/.test(text) ? undefined : quantity(text, ['int', 'percentage', 'measure'])
}

function quantity(text: string, kinds: readonly ValueReading['kind'][]): Mismatch | undefined {
  const reading = readValue(text)
  if (kinds.includes(reading.kind) || noQuantity.test(text)) return undefined
  switch (reading.kind) {
    case 'odd-measure': {
      const advice = 'Use a unit that the system documents, or none.'
      return mismatch('unit', `has an unknown unit, "${reading.unit}"`, advice)
    }
    case 'measure':
      return mismatch('unit', 'has a unit, but this key takes a plain number', 'Remove the unit.')
    case 'fraction':
      return mismatch('type', 'is not a whole number', 'Write a whole number.')
    default:
      return mismatch('type', 'is not a number', 'Write a number.')
  }
}

/** Common words for "no limit" and "chosen automatically". */
const noQuantity = /^(off|never|auto|default|unlimited|infinity|inf|max)$/i

const portMax = 65535

function portMismatch(text: string): Mismatch | undefined {
  const advice = `Write a whole number from 0 to ${portMax}.`
  if (!/^-?\d+$/.test(text)) return mismatch('type', 'is not a port', advice)
  const port = Number(text)
  return port < 0 || port > portMax
    ? mismatch('range', 'is outside the port range', advice)
    : undefined
}

/** Checks `[address:][published:]port[/protocol]`, where each port may also be a range. */
function mappingMismatch(text: string): Mismatch | undefined {
  const bare = text.replace(/\/(tcp|udp|sctp)$/i, '')
  const found = /^(?:(\[[\da-f:.]+\]|[\d.]+):(?=[\d-]*:))?(?:([\d-]*):)?([\d-]+)$/i.exec(bare)
  if (found === null) return portMismatch(bare)
  const [, address = '', published = '', inside = ''] = found
  const ports = `${published}-${inside}`.replace(/^-/, '').split('-')
  const mismatches = [
    address.startsWith('[') || address === '' ? undefined : hostMismatch(address),
    // A negative number leaves an empty part after the split.
    ...ports.map((port) => portMismatch(port === '' ? bare : port)),
  ]
  return mismatches.find((each) => each !== undefined)
}

/** A cron schedule, which may be given instead of an interval: `0 3 * * *`, `@daily`. */
const cronLine =
  /^(@(yearly|annually|monthly|weekly|daily|midnight|hourly|reboot|every \S+)|([\d*?][\d*,/?-]*\s+){3,5}[\dA-Za-z*?#][\w*,/?#-]*(\s+[\dA-Za-z*?#][\w*,/?#-]*)?)$/

/**
 * Checks `scheme://user@host:port/more`, where only the host is required. A host whose last label is a number must be a
 * valid IPv4 address (URL Standard, "ends in a number checker"). IPv6 addresses are not checked.
 */
function hostMismatch(text: string): Mismatch | undefined {
  const place = text
    .replace(/^[a-z][a-z0-9+.-]*:\/\//i, '')
    .replace(/^[^/@]*@/, '')
    // Strip a discovery prefix, as in `dns+cache:11211`.
    .replace(/^[a-z]+\+(?=\w)/, '')
  const [authority = ''] = place.split('/')
  const [host = '', port = '', ...more] = authority.split(':')
  if (more.length > 0) return undefined
  if (/[^\w.*-]/.test(host)) {
    return mismatch('address', 'is not a valid host', 'Write a host name or an IP address.')
  }
  const labels = host.split('.')
  if (/^\d+$/.test(labels.at(-1) ?? '') && !(labels.length === 4 && labels.every(isOctet))) {
    const advice = 'Write four numbers from 0 to 255, joined by dots.'
    return mismatch('address', 'is not an IPv4 address', advice)
  }
  return port === '' ? undefined : portMismatch(port)
}

const isOctet = (label: string): boolean => /^\d{1,3}$/.test(label) && Number(label) <= 255

function urlMismatch(text: string): Mismatch | undefined {
  // `jdbc:mysql://host` has nested schemes.
  const inner = text.replace(/^([a-z][a-z0-9+.-]*:)+(?=[a-z][a-z0-9+.-]*:\/\/)/i, '')
  if (/^[a-z][a-z0-9+.-]*:\/\/[^/?#]/i.test(inner)) return hostMismatch(inner)
  if (/^(urn|mailto|data|arn|tel):\S/i.test(text)) return undefined
  // `file:/tmp/x`, `unix:///run/x` and a bare path are valid without a host.
  return /^([a-z][a-z0-9+.-]*:)?\/(\/\/)?[^/\s]|^\/$/i.test(text)
    ? undefined
    : mismatch('address', 'is not a URL', 'Write it with scheme and host: https://host:port/path.')
}

function pathMismatch(text: string): Mismatch | undefined {
  const place = text.replace(/^[a-z][a-z0-9+.-]*:\/\/+/i, '/')
  if (place.includes('//')) {
    return mismatch('path', 'has a double slash', 'Remove the extra slash.')
  }
  // In a pattern or its replacement, a backslash is no separator.
  const isPattern = /[([^+]|\\[\d.]/.test(place)
  return place.includes('/') && place.includes('\\') && !isPattern
    ? mismatch('path', 'mixes / and \\', 'Use one kind of separator.')
    : undefined
}

/** Reports a malformed path under any key. The test is narrow, because base64 contains slashes too. */
export function brokenPath(text: string): Mismatch | undefined {
  const looksLikePath = /^[\w.~\\/-]+$/.test(text) && /^[/~.]|\/{3}/.test(text)
  return looksLikePath ? pathMismatch(text) : undefined
}

export interface Mismatch {
  /** The last part of the finding's rule id. */
  readonly rule: 'type' | 'unit' | 'range' | 'address' | 'path' | 'choice'
  /** The rest of a sentence that starts with the value: "is not a number". */
  readonly why: string
  readonly advice: string
  /** Set if the value is only unusual. */
  readonly isGuess?: true
}

export function mismatch(rule: Mismatch['rule'], why: string, advice: string): Mismatch {
  return { rule, why, advice }
}
