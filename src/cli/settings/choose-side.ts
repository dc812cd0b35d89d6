/** Lets the author choose between the file's value and the cluster's: with an option, or at the terminal. */
import type { Command } from 'commander'
import { cancelled, failure, usage } from '../../base/failures.js'
import { groupedBy } from '../../base/grouped-by.js'
import {
  findCompared,
  maskSealed,
  maskSecrets,
  type Choosing,
  type Conflict,
  type Side,
  type Traced,
} from '../../client/import/index.js'
import { writerName } from '../../client/review/index.js'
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
  const answers = new Map<string, Side>()
  return {
    sidesAmong(compared) {
      const sides = new Map<string, Side>()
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
      if (!mayAsk(session)) throw undecided(conflicts)
      const sides: Side[] = []
      for (const conflict of conflicts) {
        const key = conflict.map(({ item }) => `${item.path} ${item.modRevision}`).join()
        const side = answers.get(key) ?? (await askForSide(session, conflict, secrets))
        answers.set(key, side)
        sides.push(side)
      }
      return sides
    },
  }
}

const asFolder = (path: string): string => path.replace(/\/?$/, '/')

async function askForSide(
  { output, environment }: Session,
  conflict: Conflict,
  secrets: ReadonlySet<string>,
): Promise<Side> {
  const diff = maskSecrets(
    maskSealed(
      conflict.map(({ item }) => item),
      secrets,
    ),
  )
  output.note('', escapeLine(conflictText(conflict)), diffLines(diff, output.remarkStyle))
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

function conflictText(conflict: Conflict): string {
  const { path } = conflict[0].item
  const one = conflict.find(({ changedIn }) => changedIn !== 'file') ?? conflict[0]
  const writer = lastWriterOf(one)
  const lost = conflict.find(
    ({ item }) => item.before?.kind === 'sealed' && item.after === undefined,
  )
  if (lost !== undefined && one.changedIn !== 'both')
    return `The file's value at ${path} would delete the secret at ${lost.item.path}.`
  if (conflict.every(({ changedIn }) => changedIn === 'cluster'))
    return `A secret at ${path} was deleted by ${writer}. The file may have the only copy that you can read.`
  if (one.changedIn === 'file')
    return `The file has a placeholder or a reference at ${path}, which would replace the sealed secret.`
  if (one.changedIn !== 'unknown') return `${path} was changed both in the file and by ${writer}.`
  return one.isUncertain
    ? `The secret at ${one.item.path} cannot be compared with the sealed value of ${writer}.`
    : `The file has another value at ${path} than ${writer}, and it is not known which is newer.`
}

const conflictsShownMax = 10

function undecided(conflicts: readonly Conflict[]): Error {
  const paths = conflicts.map(([{ item }]) => item.path)
  const texts = conflicts.slice(0, conflictsShownMax).map(conflictText)
  if (texts.length < paths.length) texts.push(`There are ${paths.length - texts.length} more.`)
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
