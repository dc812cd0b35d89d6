/** Reads the typed terms in a text: `http://api.shop.svc:8080` has a host, a port and the name `api`. */
import { isHidden } from '../changes/wording.js'
import { memoized } from '../memoized.js'
import { containsNetwork, parseNetwork } from '../security/networks.js'
import { wordsOf } from '../values/names.js'

export interface RelationTerm {
  /** `published` is the outer port of a mapping such as `8080:80`. */
  readonly kind: 'port' | 'published' | 'host' | 'url' | 'network' | 'file' | 'name'
  readonly value: string
  /** False for a part of a longer text. */
  readonly isWhole: boolean
  readonly isVariable?: true
  /** The host that a port is written with. */
  readonly host?: string | undefined
}

const lengthMax = 600
const termsMax = 40
/** Splits `jdbc:mysql://db:3306/shop` into its scheme, host, port and path. Each part may be missing. */
const address = /^((?:[a-z][\w+]*:){1,2}\/\/)?([\w*.-]*)(?::(\d{2,5}))?(\/.*)?$/i
/** Matches `shop.example.com`, `*.example.com` and `.example.com`. */
const domain = /^(\*?\.)?([a-z\d][a-z\d-]*\.)+[a-z]{2,}\.?$/
/** These words, versions such as `v1.2` and hashes such as `9fceb02` recur by chance. */
const common =
  /^(true|false|yes|no|on|off|default|none|null|auto|enabled|disabled|name|type|all|any|tcp|udp|localhost|v\d+\.[\w.-]*|[\da-f]{7,})$/i

/** Returns true for keys such as `port`, `targetPort` and `listen_address`. */
const isPortKey = memoized((key) =>
  wordsOf(key)
    .slice(-2)
    .some((word) => /^(ports?|listen|expose)$/.test(word)),
)

/** Only its key tells a port from another number: `port: 8080`, `listen: 443 ssl`, `ports: ["8080:80/tcp"]`. */
export function termsOf(text: string, key: string): readonly RelationTerm[] {
  const port = isPortKey(key) ? /^(?:\d+:)?(\d{2,5})(?:$|[ /])/.exec(text)?.[1] : undefined
  // A cookie is also sent to the hosts under its domain, so `cookieDomain: a.com` is read as `.a.com`.
  if (/cookie.?domain$/i.test(key) && domain.test(text)) return termsIn(text.replace(/^\.?/, '.'))
  if (port === undefined) return termsIn(text)
  const outer = /^\d+(?=:)/.exec(text)?.[0]
  const inner: RelationTerm = { kind: 'port', value: port, isWhole: true }
  return outer === undefined ? [inner] : [inner, { kind: 'published', value: outer, isWhole: true }]
}

const termsIn = memoized((text): readonly RelationTerm[] => {
  if (text.length > lengthMax) return []
  // The user and the parameters of a URL may be credentials: `https://bob:pw@db/x?key=1` becomes `https://db/x`.
  const open = text.replace(/(?<=\/\/)\S*@|(?<!\S)[^\s/@:]*:[^\s/]*@|\?\S*/g, '')
  if (/[\s=]/.test(open) && isHidden({ words: [] }, open)) return []
  // `$HOST`, `${HOST}`, `$(HOST)` and `{ HOST }` use a variable. `${HOST:-db}` has a default, so it needs none.
  const variables =
    open.match(/(?<=\$[{(]?)[A-Za-z_]\w+\b(?!:?[-=?])|(?<=\{ ?)[A-Za-z_]\w+(?= ?\})/g) ?? []
  return [
    ...variables.map((value): RelationTerm => ({
      kind: 'name',
      value,
      isWhole: true,
      isVariable: true,
    })),
    ...open.split(/[^\w*.:/+-]+/, termsMax).flatMap((word) => termsOfWord(word, word === open)),
  ]
})

function termsOfWord(word: string, isWhole: boolean): readonly RelationTerm[] {
  const network = parseNetwork(word)
  if (network !== null) {
    return network.prefix === 0 || isLocal(word) ? [] : [{ kind: 'network', value: word, isWhole }]
  }
  // The prefix of objects in a bucket is a folder too: `logs/2024/` or `logs/*`.
  if (isWhole && /^[\w-][\w/-]*\/\*?$/.test(word)) return termsOfWord(`/${word}`, true)
  // Files: `/var/log`, `/srv/conf:/etc/app`, or a volume such as `data:/var/lib`.
  if (/^(\.?\/|[\w-]+:\/)[\w.]/.test(word)) {
    return word
      .split(':')
      .filter((part) => /^\/[\w.]/.test(part))
      .map((part) => ({ kind: 'file', value: part.replace(/\/\**$/, ''), isWhole }))
  }
  const [, scheme, host = '', port, rest] = address.exec(word) ?? []
  const isAddress =
    scheme !== undefined || (rest === undefined && (port !== undefined || domain.test(host)))
  if (!isAddress || /^\d+$/.test(host)) {
    const parts = word.split(/[.:/]/).filter((part) => part !== word)
    return [...namesOf([word], isWhole), ...namesOf(parts, false)]
  }
  const terms: RelationTerm[] = []
  if (scheme !== undefined) terms.push({ kind: 'url', value: word, isWhole })
  if (port !== undefined) terms.push({ kind: 'port', value: port, isWhole: false, host })
  // The path of a URL is a route of its server, or the name of a database.
  if (rest !== undefined && /^\/[a-z]/i.test(rest)) {
    const value = rest.replace(/\/\**$/, '')
    terms.push(
      scheme?.startsWith('http')
        ? { kind: 'file', value, isWhole: false }
        : { kind: 'name', value: value.slice(1), isWhole: false },
    )
  }
  if (isLocal(host)) return terms
  if (host.includes('.')) {
    const kind = parseNetwork(host) === null ? 'host' : 'network'
    terms.push({ kind, value: host.replace(/\.$/, ''), isWhole: isWhole && host === word })
  }
  const labels = host
    .split('.')
    .filter((label, at, all) => at === 0 || all[at + 1] === 'svc' || isDistinctive(label))
  return [...terms, ...namesOf(labels, !host.includes('.'))]
}

/**
 * A name starts with a letter (`orders`), or is a dated label (`2024-q1`) or a long number that is not round
 * (`48213`).
 */
function namesOf(words: readonly string[], isWhole: boolean): readonly RelationTerm[] {
  return words
    .filter((word) => /^([A-Za-z].|\d{4}-\w+$|\d{4,}[1-9]$)/.test(word) && !common.test(word))
    .map((value) => ({ kind: 'name', value, isWhole }))
}

/** Returns true for no host, `*`, `localhost`, `127.0.0.1` and `0.0.0.0`. */
export const isLocal = (host: string): boolean => /^(|\*|localhost|127\..*|0\.0\.0\.0)$/.test(host)

/** A name of several parts, such as `orders-db`, is rarely equal to another by chance. */
export const isDistinctive = (name: string): boolean => name.length > 5 && /\w[-_.:/]\w/.test(name)

/** Returns true if the terms are equal, or the first is a network, folder or wildcard that contains the second. */
export function covers(outer: RelationTerm, inner: RelationTerm): boolean {
  if (outer.kind !== inner.kind) return false
  if (outer.value === inner.value) return true
  if (outer.kind === 'file') return inner.value.startsWith(`${outer.value}/`)
  if (outer.kind === 'host') {
    if (outer.value.startsWith('.')) return `.${inner.value}`.endsWith(outer.value)
    // `*.example.com` covers `api.example.com`, and not `a.b.example.com`.
    return outer.value.startsWith('*') && outer.value === inner.value.replace(/^[^.]+/, '*')
  }
  if (outer.kind !== 'network') return false
  const wide = parseNetwork(outer.value)
  const narrow = parseNetwork(inner.value)
  return wide !== null && narrow !== null && containsNetwork(wide, narrow)
}
