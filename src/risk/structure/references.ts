/** Reports values that no longer fit the other values around them: dangling names, loops, two roles for one thing. */
import { groupedBy } from '../../base/grouped-by.js'
import {
  memberOf,
  type ChangedLeaf,
  type ChangedText,
  type Differences,
} from '../changes/differences.js'
import { findingAt, isHidden, shown, shownPlace } from '../changes/wording.js'
import type { Finding } from '../subject.js'
import { isTypoOf } from '../values/names.js'
import { isDenial, isProse, isSelector, nearWords, vocabulary, wordsIn } from './meanings.js'
import { isNameKey, mentionsOf, wordsOfTrail, type Mention, type Mentions } from './mentions.js'

interface Context {
  readonly before: Mentions
  readonly after: Mentions
  readonly byKey: ReadonlyMap<string, readonly Mention[]>
  /** The mentions that lead from one entry to another, by the entry that they start at. */
  readonly links: ReadonlyMap<string | undefined, readonly Mention[]>
}

/** A leaf is compared with at most this many others. */
const othersMax = 16

export function findBrokenReferences(differences: Differences): readonly Finding[] {
  const direct = [...swapped(differences.leaves), ...differences.texts.flatMap(unsetVariable)]
  // Most changes replace only amounts and switches, which refer to nothing.
  const mayRefer = ({ before, after, name }: ChangedLeaf): boolean =>
    before === undefined ||
    after === undefined ||
    typeof after === 'string' ||
    name.includes('port')
  if (!differences.leaves.some(mayRefer)) return direct
  const before = mentionsOf(differences, 'before')
  const after = before.isComplete ? mentionsOf(differences, 'after') : before
  if (!after.isComplete) return direct
  const links = groupedBy(after.all, ({ origin }) => origin)
  const context: Context = { before, after, byKey: groupedBy(before.all, ({ key }) => key), links }
  const leaves = differences.leaves.filter(
    (leaf) => leaf.after !== undefined && typeof leaf.after !== 'boolean' && !isProse(leaf),
  )
  return [
    ...direct,
    ...stillMentioned(context),
    ...outsideTheirLists(context),
    ...leaves.flatMap(
      (leaf) =>
        loop(context, leaf) ??
        twoRoles(context, leaf) ??
        unknownName(context, leaf) ??
        oneSided(context, leaf) ??
        [],
    ),
  ]
}

const isName = (text: string): boolean =>
  /^[A-Za-z][\w.-]{1,80}$/.test(text) &&
  !/^(true|false|default|none|enabled|name|type|all)$/i.test(text)

/** `http://api` and `${API}` mention the names `api` and `API`. */
const nameIn = (text: string): string =>
  /^\w+:\/\/([\w-]+)(?:$|[:/])|\$[{(](\w+)[})]/.exec(text)?.slice(1).join('') ?? text

const danglingAdvice = 'Change the name and all its uses together.'

function stillMentioned({ before, after }: Context): readonly Finding[] {
  return after.all.flatMap((mention) => {
    const name = nameIn(mention.text)
    if (
      !isName(name) ||
      !before.defined.has(name) ||
      after.defined.has(name) ||
      !before.byText.has(mention.text)
    )
      return []
    if (isProse({ name: wordsIn(mention.key) }) || /repo|image/i.test(mention.key)) return []
    const what = `${shownPlace(mention.key)} still names ${shown({ words: wordsIn(mention.key) }, name)}, which the change removes or renames`
    return findingAt(
      { path: mention.path, inside: '' },
      { ruleId: 'reference.dangling', severity: 'medium', what, advice: danglingAdvice },
    )
  })
}

const assignedIn = (text = ''): ReadonlySet<string> =>
  new Set(text.match(/(?<=^(?:export )?)[A-Za-z_]\w{1,80}(?==)/gm))

/** A script stops setting a variable that it still reads. The readers of settings leave a script as plain lines. */
function unsetVariable(text: ChangedText): readonly Finding[] {
  if (text.format.after !== 'lines' || text.after?.includes('$') !== true) return []
  const [old, now] = [assignedIn(text.before), assignedIn(text.after)]
  const used = text.after.match(/(?<=\$\{?)\w+\b(?!:?[-=?])/g)
  const name = used?.find((each) => old.has(each) && !now.has(each))
  if (name === undefined) return []
  const what = `still reads ${shown({ words: [] }, name)}, which it no longer sets`
  return [
    findingAt(text, {
      ruleId: 'reference.dangling',
      severity: 'medium',
      what,
      advice: danglingAdvice,
    }),
  ]
}

const isChoosing = vocabulary(
  'default active current primary leader preferred selected initial fallback signing',
)
const isServedName = vocabulary('servername hostname domain host')

/** A setting chose one entry of a list nearby, such as the active one of the keys, and is no longer in that list. */
function outsideTheirLists({ before, after }: Context): readonly Finding[] {
  const [old, now] = [before, after].map(({ all }) => groupedBy(all, ({ trail }) => trail))
  return after.all.flatMap((mention) => {
    const { text, key, trail, path, isListed } = mention
    const [was, another] = old?.get(trail) ?? []
    if (was === undefined || another !== undefined || isListed === true) return []
    const words = wordsIn(key)
    if (!/[a-z]|\./i.test(was.text) || !(isChoosing(words) || isServedName(words))) return []
    const folder = trail.slice(0, trail.lastIndexOf('/') + 1)
    const entry = before.byText
      .get(was.text)
      ?.slice(0, othersMax)
      .find((other) => other.isListed === true && other.trail.startsWith(folder))
    const entries = entry && now?.get(entry.trail)
    if (entry === undefined || entries === undefined || isDenial(wordsOfTrail(entry))) return []
    const names = [text, text.replace(/^[^.]+\./, '*.')]
    const isThere = names.some((name) =>
      after.byText.get(name)?.some((other) => other.trail === entry.trail),
    )
    // The rules about defined names report the entries that have a name.
    if (isThere || isNameKey(entry.key)) return []
    const what = `${shown({ words: [] }, key)}: ${shown({ words }, text)} is not in ${shortTrail(entry)}, unlike before`
    return findingAt(
      { path, inside: '' },
      { ruleId: 'reference.dangling', severity: 'medium', what, advice: danglingAdvice },
    )
  })
}

function unknownName({ before, after, byKey }: Context, leaf: ChangedLeaf): Finding | undefined {
  const name = nameIn(String(leaf.after))
  if (
    !isName(name) ||
    after.defined.has(name) ||
    isNameKey(leaf.key) ||
    before.byText.has(String(leaf.after))
  )
    return undefined
  const earlier = byKey.get(leaf.key)?.slice(0, othersMax) ?? []
  // The values of another path may have their names defined in another place.
  if (leaf.before === undefined && !earlier.some(({ path }) => path === leaf.path)) return undefined
  const homes = new Set(
    earlier.map(({ text, owner }) =>
      text === owner ? undefined : before.defined.get(nameIn(text)),
    ),
  )
  const [home] = homes
  if (home === undefined || homes.size > 1) return undefined
  return findingAt(leaf, {
    ruleId: 'reference.dangling',
    severity: 'medium',
    what: `${shown(leaf, name)} is not defined in ${shownPlace(home)}, as the earlier values were`,
    advice: 'Check the spelling, or define it in the same change.',
  })
}

/** A selector and its label, or a probe and its port, had one value, and only one of them changes. */
function oneSided({ before, after }: Context, leaf: ChangedLeaf): Finding | undefined {
  const [old, now] = [String(leaf.before), String(leaf.after)]
  if (leaf.before === undefined || old === now || leaf.isItem) return undefined
  const isPort = leaf.name.at(-1) === 'port'
  const isSlip =
    !isPort && !before.byText.has(now) && isTypoOf(wordsIn(old).join(''), wordsIn(now).join(''))
  if (!isPort && !isSlip && !leaf.words.includes('labels') && !isSelector(leaf.words))
    return undefined
  const isFollowing = (words: readonly string[]): boolean =>
    isPort ? isFollower(words) : isSelector(words)
  const left = after.byText
    .get(old)
    ?.slice(0, othersMax)
    .find((other) => {
      if (isSlip) return true
      const words = wordsOfTrail(other)
      const isAlike = isPort
        ? words.at(-1) === 'port'
        : other.key === leaf.key && [...words, ...leaf.words].includes('labels')
      return isAlike && isFollowing(words) !== isFollowing(leaf.words.slice(-5))
    })
  if (left === undefined || (after.byText.get(now)?.length ?? 0) > 1) return undefined
  return findingAt(leaf, {
    ruleId: 'reference.mismatch',
    severity: 'medium',
    what: `${shown(leaf, leaf.before)} -> ${shown(leaf, leaf.after)} no longer matches ${shortTrail(left)}`,
    advice: 'Change both together.',
  })
}

const isFollower = vocabulary('target probe health healthcheck check upstream backend')

const shortTrail = ({ trail }: Mention): string => shownPlace(trail.split('/').slice(-2).join('.'))

function loop({ after, links }: Context, leaf: ChangedLeaf): Finding | undefined {
  const target = String(leaf.after)
  const origins = (after.byText.get(target)?.slice(0, othersMax) ?? []).flatMap(
    ({ key, path, origin }) => (key === leaf.key && path === leaf.path ? (origin ?? []) : []),
  )
  if (origins.length === 0) return undefined
  // The final dot of a domain name does not make it another name.
  const reached = new Set([target, target.replace(/\.$/, '')])
  for (const name of reached) {
    if (reached.size > othersMax * 4) break
    for (const { text } of links.get(name)?.slice(0, othersMax) ?? []) reached.add(text)
  }
  const start = origins.find((origin) => reached.has(origin))
  if (start === undefined) return undefined
  return findingAt(leaf, {
    ruleId: 'reference.loop',
    severity: 'medium',
    what: `${shown(leaf, leaf.after)} ${target === start ? 'refers to itself' : 'leads back to where it starts'}`,
    advice: 'Break the loop.',
  })
}

const isSecond = vocabulary(
  'standby secondary fallback backup failover replica mirror dr deadletter dlq destination dest dst target to output sink upstream archive origin forwarder backend proxypass',
)

/** The standby becomes the primary, the destination becomes the source, or something in use becomes blocked. */
function twoRoles({ before, after }: Context, leaf: ChangedLeaf): Finding | undefined {
  const text = leaf.after
  if (
    typeof text !== 'string' ||
    text.length < 2 ||
    /^[\d.]{1,6}\w{0,3}$|^(true|false)$/.test(text)
  )
    return undefined
  const own = nearWords(leaf)
  const isRefused = leaf.isItem && leaf.within === 'kept' && isDenial(leaf.name)
  const other = after.byText
    .get(text)
    ?.slice(0, othersMax)
    .find((mention) => {
      if (isRefused) return !isDenial(wordsOfTrail(mention)) && before.byText.has(text)
      if (leaf.before === undefined) return false
      const isBeside = memberOf(leaf.record.after, mention.key) === text && mention.key !== leaf.key

      const isCounterpart =
        isBeside || (mention.key === leaf.key && !leaf.isItem && isLocating(leaf.name))
      if (!isCounterpart) return false
      const mine = isBeside ? leaf.name : own
      const theirs = wordsIn(isBeside ? mention.key : mention.trail.split('/').slice(-2).join(' '))
      return (
        !isNameKey(isBeside ? mention.key : '') &&
        isSecond(mine) !== isSecond(theirs) &&
        !isOtherAspect(leaf.name)
      )
    })
  // Saying that a value equals a secret would give the secret away.
  if (other === undefined || isHidden({ words: wordsIn(other.key) }, text)) return undefined
  return findingAt(leaf, {
    ruleId: 'reference.same-target',
    severity: 'medium',
    what: `${shown(leaf, text)} is also the value of ${shortTrail(other)}`,
    advice: isRefused
      ? 'Check that you do not block something that is in use.'
      : 'Keep the two apart. Otherwise one fails with the other, or feeds itself.',
  })
}

const isLocating = vocabulary(
  'host hostname address addr url uri endpoint bucket path dir region zone queue topic server cluster name',
)
const isOtherAspect = vocabulary('version tag image revision size type class')
const isRotating = vocabulary(
  'active standby secondary blue green current previous next idle live oncall weight priority order rank',
)

function swapped(leaves: readonly ChangedLeaf[]): readonly Finding[] {
  const keyOf = (one: unknown, other: unknown): string => JSON.stringify([one, other])
  const earlier = new Map<string, ChangedLeaf>()
  return leaves.flatMap((leaf) => {
    const { before, after } = leaf
    if (before === undefined || after === undefined || typeof after === 'boolean' || isProse(leaf))
      return []
    const other = earlier.get(keyOf(after, before))
    earlier.set(keyOf(before, after), leaf)
    if (other === undefined || /^(true|false)$/.test(String(after))) return []
    const isAmount =
      other.key === leaf.key &&
      /^\d[\d.]*[A-Za-z]{0,3}$/.test(String(after)) &&
      other.path !== leaf.path
    const isPlanned = isAmount || isRotating([...leaf.words.slice(-4), ...other.name])
    const place = [other.path === leaf.path ? '' : other.path, other.inside].join(' ').trim()
    return findingAt(leaf, {
      ruleId: 'reference.swapped',
      severity: isPlanned ? 'low' : 'medium',
      what: `trades values with ${shownPlace(place)}`,
      advice: 'Check that the two are not mixed up.',
    })
  })
}
