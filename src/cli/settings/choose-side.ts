/** Lets the author choose between the file's value and the cluster's: with an option, or at the terminal. */
import type { Command } from 'commander'
import { listOfPart } from '../../domain/formats/index.js'
import { cancelled, failure, usage } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import {
  findCompared,
  maskSealed,
  maskSecrets,
  type Choosing,
  type Conflict,
  type Doubt,
  type SyncSide,
  type SpellingDoubt,
  type Traced,
} from '../../tasks/file-sync/index.js'
import { writerName } from '../../domain/review/index.js'
import { diffLines, namesOf } from '../present/diff.js'
import { mayAsk, type Session } from '../session.js'
import { gather } from '../shared-options.js'
import { escapeLine, shellWord } from '../terminal-text.js'

export interface SideOptions {
  readonly useFile?: readonly string[]
  readonly useCluster?: readonly string[]
}

export function addSideOptions(command: Command): Command {
  return command
    .option(
      '--use-file <name>',
      "the file's value counts for this setting or prefix; repeatable",
      gather,
    )
    .option('--use-cluster <name>', "the cluster's value counts for it; repeatable", gather)
}

export function choosingOf(
  session: Session,
  below: string,
  { useFile = [], useCluster = [] }: SideOptions,
): Choosing {
  const named = [
    ...useFile.map((name) => ({ name, side: 'file' as const })),
    ...useCluster.map((name) => ({ name, side: 'cluster' as const })),
  ]
  /** An import plans again after a race, and must not repeat its questions. */
  const answers = new Map<string, SyncSide>()
  return {
    sidesAmong(compared) {
      const sides = new Map<string, SyncSide>()
      for (const { name, side } of named) {
        const place = asFolder(findCompared(name, below, compared))
        if ((sides.get(place) ?? side) !== side)
          throw usage(`--use-file and --use-cluster both name ${name}.`, 'Leave out one of them.')
        sides.set(place, side)
      }
      const nearestFirst = [...sides].sort(([a], [b]) => b.length - a.length)
      return (path) => nearestFirst.find(([place]) => asFolder(path).startsWith(place))?.[1]
    },
    async ask(conflicts, secrets) {
      if (!mayAsk(session)) throw undecided(conflicts, secrets)
      for (const [key, alike] of groupedBy(conflicts, questionOf)) {
        if (!answers.has(key)) answers.set(key, await askForSide(session, alike, secrets))
      }
      return conflicts.flatMap((conflict) => answers.get(questionOf(conflict)) ?? [])
    },
  }
}

const asFolder = (path: string): string => path.replace(/\/?$/, '/')

/** The settings that one change has added or removed need one answer, however many they are. */
function questionOf(conflict: Conflict): string {
  const [{ item, doubt, writes }] = conflict
  if (doubt === undefined || doubt === 'maybe edited')
    return conflict.map((one) => `${one.item.path} ${one.item.modRevision}`).join()
  return [doubt, writes[0]?.modRevision, item.before === undefined].join()
}

async function askForSide(
  { output, environment }: Session,
  alike: readonly Conflict[],
  secrets: ReadonlySet<string>,
): Promise<SyncSide> {
  const diff = maskSecrets(
    maskSealed(
      alike.flat().map(({ item }) => item),
      secrets,
    ),
  )
  output.note(
    '',
    questionTexts(alike, secrets).map(escapeLine),
    diffLines(diff, output.remarkStyle),
  )
  for (;;) {
    const answer = await environment.ask(
      'Use the value of the file (+) or of the cluster (-)? [file/cluster] ',
    )
    const word = answer?.trim().toLowerCase() ?? ''
    if (word === '') throw cancelled('Cancelled. Nothing was changed.')
    const side = (['file', 'cluster'] as const).find((one) => one.startsWith(word))
    if (side !== undefined) return side
  }
}

const doubtTexts: Readonly<Record<Doubt, string>> = {
  rollback: 'That was no edit of the file.',
  emptied:
    'Little or nothing of the file would be left. If its service was renamed, correct --below.',
  'other file': 'That may come from another file.',
  shared: 'Other files have settings there too, and it is not known which file is meant.',
  unrelated: 'Nothing shows that the file belongs to this prefix, so check --below.',
  'maybe edited': 'The file is not older than that, so this may be your own edit.',
  'kept out': 'The file has no secrets so far.',
  'sealed whole':
    'A list or mapping that was sealed whole is replaced whole. The file may have the only copy of its secrets that you can read.',
}

const spellingTexts: Readonly<Record<SpellingDoubt, string>> = {
  reference:
    "may be a plain text, or something for a shell to expand. If you choose the cluster's value, its new part is written as plain text. To have it expanded, write the line yourself.",
  unquoted:
    "may need quotes, and the file does not show whether its program removes them. If you choose the cluster's value, it gets none, as Python needs it. For PHP, write the line yourself, in quotes.",
  quoted:
    'gets quotes if you choose it, because it cannot be read back without them. Python would take them for a part of the value.',
}

function questionTexts(
  conflicts: readonly Conflict[],
  secrets: ReadonlySet<string>,
): readonly string[] {
  return [...groupedBy(conflicts, questionOf).values()].flatMap((alike) => [
    ...sideTexts(alike, secrets),
    ...alike
      .flat()
      .flatMap((one) =>
        one.spellingDoubt === undefined
          ? []
          : `The value at ${one.item.path}, from ${lastWriterOf(one)}, ${spellingTexts[one.spellingDoubt]}`,
      ),
  ])
}

function sideTexts(alike: readonly Conflict[], secrets: ReadonlySet<string>): readonly string[] {
  const one = alike.flat().find(({ doubt }) => doubt !== undefined)
  if (one?.doubt === undefined)
    return alike.filter((each) => !isOfSpellingAlone(each)).map(conflictText)
  if (one.doubt === 'sealed whole') {
    const lists = alike.flat().flatMap(({ item, doubt }) => (doubt === one.doubt ? item.path : []))
    return [`${lastWriterOf(one)} has changed ${namesOf(lists)}. ${doubtTexts[one.doubt]}`]
  }
  const isGone = one.item.before === undefined
  const paths = alike.flat().flatMap(({ item }) => (!item.before === isGone ? item.path : []))
  const what = isGone ? `has ${namesOf(paths)}, deleted` : `lacks ${namesOf(paths)}, set`
  const loss =
    isGone && paths.some((path) => secrets.has(path))
      ? ' The file may have the only copy of a secret that you can read.'
      : ''
  return [
    `The file ${what} in the cluster by ${lastWriterOf(one)}. ${doubtTexts[one.doubt]}${loss}`,
  ]
}

const isOfSpellingAlone = (conflict: Conflict): boolean =>
  conflict.some(({ spellingDoubt }) => spellingDoubt !== undefined) &&
  conflict.every(
    ({ item, verdict, isEarlier }) =>
      verdict === 'cluster' || (verdict === 'unknown' && (isEarlier || item.after === undefined)),
  )

function conflictText(conflict: Conflict): string {
  const { path } = conflict[0].item
  const one = conflict.find(({ verdict }) => verdict !== 'file') ?? conflict[0]
  const writer = lastWriterOf(one)
  const lost = conflict.find(
    ({ item }) => item.before?.kind === 'sealed' && item.after === undefined,
  )
  if (lost !== undefined && one.verdict !== 'both') {
    const dropped = conflict.find(({ item }) => !item.before && listOfPart(item.path) !== undefined)
    const other = dropped
      ? ` The cluster's value would delete the secret at ${dropped.item.path} from the file, which may have the only copy that you can read.`
      : ''
    return `The file's value at ${path} would delete the secret at ${lost.item.path}.${other}`
  }
  // Nobody knows whether the file has edited a secret that was never compared.
  const isDeleted = ({ item, verdict }: Traced): boolean =>
    verdict === 'unknown' && item.before === undefined && listOfPart(item.path) !== undefined
  if (conflict.every((each) => each.verdict === 'cluster' || isDeleted(each)))
    return `A secret at ${path} was deleted by ${writer}. The file may have the only copy that you can read.`
  if (one.verdict === 'file')
    return `The file has a placeholder or a reference at ${path}, which would replace the sealed secret.`
  const isEdited = conflict.some(({ verdict }) => verdict === 'file' || verdict === 'both')
  if (one.verdict !== 'unknown' && isEdited)
    return `${path} was changed both in the file and by ${writer}.`
  if (one.item.before === undefined)
    return `The file has ${one.item.path}, which ${writer} has deleted, and it is not known which is newer.`
  return one.isUncertain
    ? `The secret at ${one.item.path} cannot be compared with the sealed value of ${writer}.`
    : `The file has another value at ${path} than ${writer}, and it is not known which is newer.`
}

const conflictsShownMax = 10

function undecided(conflicts: readonly Conflict[], secrets: ReadonlySet<string>): Error {
  const paths = conflicts.map(([{ item }]) => item.path)
  const all = questionTexts(conflicts, secrets)
  const texts = all.slice(0, conflictsShownMax)
  if (texts.length < all.length) texts.push(`There are ${all.length - texts.length} more.`)
  const name = paths.length === 1 ? shellWord(paths.join()) : 'NAME'
  const mayAgree = conflicts.flat().some(({ isUncertain }) => isUncertain)
  const next = [
    `Add --use-file ${name} or --use-cluster ${name}${paths.length === 1 ? '' : ' for each, or for a whole prefix'}.`,
    mayAgree ? "To compare secrets, add --identity with the service's identity file." : [],
  ]
  return failure('EDIT_CONFLICT', texts.join('\n'), next.flat().join(' '), { paths })
}

/** The title is not escaped. */
function lastWriterOf({ writes: [write] }: Traced): string {
  if (write === undefined) return 'another change'
  return write.author === '' ? writerName(write) : `${writerName(write)} ("${write.title}")`
}

/** Returns one line for each change that has written some of these paths. */
export function writerLines(traced: readonly Traced[]): readonly string[] {
  return [...groupedBy(traced, lastWriterOf)].map(
    ([writer, some]) =>
      `  ${namesOf(some.map(({ item }) => item.path))}, from ${escapeLine(writer)}`,
  )
}
