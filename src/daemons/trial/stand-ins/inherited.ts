/** The environment that a trial inherits. Any variable may hold a secret, so a value stays only if it is clearly none. */
import { hintsAtAccess } from '../../../base/secret-names.js'
import { madeUpWord, wordsOf } from '../../made-up/index.js'

/** These lead to Countersign, to an agent or to the supervisor of the live service. */
const dropped =
  /^(COUNTERSIGN_|SSH_|GPG_|DBUS_|LISTEN_(FDS|PID|FDNAMES)$|WATCHDOG_|NODE_CHANNEL_|BASH_FUNC_)|^(NOTIFY_SOCKET|JOURNAL_STREAM|DOCKER_HOST|DISPLAY|XAUTHORITY|SUDO_COMMAND|(HTTPS?|ALL)_PROXY)$/i
const plainName =
  /^lc |\b(lang|language|locale|tz|timezone|term|user|username|logname|name|env|environment|stage|mode|level|format|region|zone|version|profiles?( active)?|hosts?|hostname|domain|addr|address|bind|listen|module|app|encoding|driver|type|namespace)$/
const quantityName =
  /\b(port|timeout|ttl|interval|size|limit|max|min|count|length|bytes|seconds|ms)\b/
const pathName = /(path|home|dir|directory|file|root|prefix)$|^(old)?pwd$/

export function inheritedStandIns(
  variables: Readonly<Record<string, string | undefined>>,
): Record<string, string> {
  return Object.fromEntries(
    Object.entries(variables).flatMap(([name, value]) =>
      value === undefined || dropped.test(name) ? [] : [[name, standInFor(name, value)]],
    ),
  )
}

function standInFor(name: string, value: string): string {
  const words = wordsOf(name)
  const isSecret = hintsAtAccess(words)
  if (/^(true|false|yes|no|on|off|0|1|)$/i.test(value)) return value
  if (
    /^\d[\d.]*[a-z]{0,3}$/i.test(value) &&
    (quantityName.test(words) || (!isSecret && value.length <= 5))
  )
    return value
  if (value.includes('://')) return withoutCredentials(name, value)
  if (pathName.test(words) && (!isSecret || /^\.{0,2}\//.test(value))) return value
  // A random text in base64 can begin with a slash too, but has capitals.
  if (/^\.{0,2}\/[a-z\d_./:-]+$/.test(value) && (!isSecret || /.\/.*\./.test(value))) return value
  if (!isSecret && plainName.test(words) && /^[\w.,:/[\]-]{1,100}$/.test(value)) return value
  if (/(opts|options|flags|args)$/.test(words)) return plainOptionsIn(value)
  return /^\d+$/.test(value) ? '123456' : madeUpWord(name)
}

/** The path and the query of a URL can be secrets too, as those of a webhook are. */
function withoutCredentials(name: string, url: string): string {
  const word = madeUpWord(name, 16)
  const [, scheme, user, host, rest = ''] =
    /^([a-z][a-z\d+:]{0,30}:\/\/)(.*@)?([\w.:,[\]-]*)(.*)$/s.exec(url) ?? []
  if (scheme === undefined) return word
  const login = user === undefined ? '' : `${word}:${word}@`
  // An "@" in a query may be part of a password, whose rest would pass for the host.
  const place = /[?;]/.test(user ?? '') || hintsAtAccess(wordsOf(name)) ? 'localhost' : (host ?? '')
  return `${scheme}${login}${place}${/^\/?\d{0,2}$/.test(rest) ? rest : `/${word}`}`
}

/** Keeps switches and sizes, such as `--enable-source-maps` and `-Xmx2g`. An option with another argument goes. */
function plainOptionsIn(value: string): string {
  const plain = /^(--[a-z-]+(=\d+[kmg]?)?|-X(m[sx]|ss)\d+[kmg]?|-XX:[+-]\w+)$/i
  return value
    .split(/\s+/)
    .filter(
      (word, at, all) =>
        plain.test(word) && !hintsAtAccess(wordsOf(word)) && (all[at + 1] ?? '-').startsWith('-'),
    )
    .join(' ')
}
