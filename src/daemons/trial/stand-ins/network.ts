/** Finds the host names and the bound addresses among words. It asks no name server, since a query would leave the trial. */
import { isIP } from 'node:net'
import type { ReadWord } from './read-words.js'
import { isTypoOf } from './typos.js'

const hostsMax = 5000
const addressesMax = 64
const blocksMax = 500

const hostSetting =
  /\b(hosts?|hostname|servers?|addr|address(es)?|peers?|targets?|endpoints?|brokers?|nodes|seeds|resolver|nameserver|replicaof|slaveof|bind)$/
const bindSetting =
  /\b(listen\w*|bind|interface|source|local|virtual host)\b|^(host|address|addr|ip|b)$|\b(server|http|web|ip|network) (host|addr|address)$/
const fileEnding =
  /\.(html?|php|[cm]?js|css|json|ya?ml|toml|ini|conf|cfg|txt|log|pid|sock|pem|crt|key|types|rdb|aof|so|py|sh|lua|xml|png|ico|gz)$/

/** A word that may be a host resolves too, which costs nothing. Only the `certain` ones are shown to people. */
export function hostsIn(
  words: readonly ReadWord[],
  activeWords: readonly ReadWord[],
): { hosts: string[]; certain: string[] } {
  const blocks = [
    ...new Set(
      [...activeWords, ...words].flatMap(({ text, namesBlock }) =>
        namesBlock ? text.toLowerCase() : [],
      ),
    ),
  ].slice(0, blocksMax)
  const activeTexts = new Set(activeWords.map(({ text }) => text))
  const hosts = new Set<string>()
  const certain = new Set<string>()
  const meantBlocks = new Map<string, boolean>()
  for (const word of words) {
    if (hosts.size === hostsMax || meantBlocks.size === hostsMax) break
    const { host, hasPort, isUrl } = placeIn(word.text)
    if (
      !isHostName(host) ||
      certain.has(host) ||
      host === 'localhost' ||
      isTypoOf(host, 'localhost')
    )
      continue
    // `http://orders` may mean a block of that name. If that is misspelt or gone, a host must not hide the mistake.
    if (isUrl && !hasPort) {
      const isMeant = (name: string): boolean =>
        name === host || (!activeTexts.has(word.text) && isTypoOf(host, name))
      const meansBlock = meantBlocks.get(host) ?? blocks.some(isMeant)
      meantBlocks.set(host, meansBlock)
      if (meansBlock) continue
    }
    if (!hasPort && !isUrl && !isBareHost(word, host)) continue
    hosts.add(host)
    const isNamed =
      hostSetting.test(word.setting) &&
      (word.isLast || host.includes('.') || word.setting.endsWith('host'))
    if (hasPort || isUrl || isNamed) certain.add(host)
  }
  return { hosts: [...hosts], certain: [...certain] }
}

function isBareHost({ text, setting, position, namesBlock }: ReadWord, host: string): boolean {
  if (namesBlock || text.replace(/\.$/, '').length !== host.length) return false
  if (host.includes('.'))
    return (hostSetting.test(setting) && position === 0) || !fileEnding.test(host)
  return (
    (hostSetting.test(setting) || /^(sys)?log$/.test(setting)) &&
    position <= 1 &&
    !/^(on|off|yes|no|true|false|null|none|all|ssl|backup|down)$/.test(host)
  )
}

/** A mistyped address or port, such as `10.0.0.300` or `80a`, is no name. */
const isHostName = (host: string): boolean =>
  host.length <= 253 && /^(\w[\w-]{0,62}\.)*[a-z][\w-]{0,62}$/.test(host)

/** The address of a backend is left out: if it were local, a proxy could end up calling itself. */
export function addressesIn(words: readonly ReadWord[]): string[] {
  const addresses = words
    .filter(({ setting, label }) => bindSetting.test(setting) || bindSetting.test(label))
    .map(({ text }) => placeIn(text.replace(/^-|@\d+$/g, '')).host)
    .filter(
      (host) => isIP(host) !== 0 && !/^(0|127|22[4-9]|2[3-5]\d)\.|^[0:]+1?$|^f(f|e8)|%/.test(host),
    )
  return [...new Set(addresses)].slice(0, addressesMax)
}

function placeIn(text: string): { host: string; hasPort: boolean; isUrl: boolean } {
  const rest = text.toLowerCase().replace(/^[a-z\d+:.-]{1,40}:\/\//, '')
  const isUrl = rest.length < text.length
  if (rest.includes(':') && isIP(rest) !== 0) return { host: rest, hasPort: false, isUrl }
  const [, inBrackets, name = '', port] =
    /^(?:[^/]*@)?(?:\[([^\]]+)\]|([\w.-]+))(:\d+\b|:\$)?/.exec(rest) ?? []
  return { host: inBrackets ?? name.replace(/\.$/, ''), hasPort: port !== undefined, isUrl }
}
