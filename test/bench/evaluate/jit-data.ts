/** Reads changes of open-source projects, labelled by whether they introduced a bug: ZZR0/ISSTA21-JIT-DP (MIT). */
import { readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import type { Example } from '../../../src/domain/risk/models/linear-model.js'

/** The columns, in the order of `changeFeatures`. `entrophy` is the data set's spelling. */
const columns = [
  'ns',
  'nd',
  'nf',
  'entrophy',
  'la',
  'ld',
  'lt',
  'fix',
  'ndev',
  'age',
  'nuc',
  'exp',
  'rexp',
  'sexp',
]
export const linesAdded = columns.indexOf('la')

export interface CodeChange extends Example {
  /** Seconds since 1970. */
  readonly date: number
}

export interface Project {
  readonly name: string
  /** Sorted by date. */
  readonly changes: readonly CodeChange[]
}

const suffix = '_k_feature.csv'

export async function readProjects(folder: string): Promise<readonly Project[]> {
  const files = (await readdir(folder)).filter((file) => file.endsWith(suffix)).sort()
  if (files.length === 0) throw new Error(`${folder} holds no file named <project>${suffix}`)
  return Promise.all(
    files.map(async (file) => ({
      name: file.slice(0, -suffix.length),
      changes: changesOf(file, await readFile(path.join(folder, file), 'utf8')),
    })),
  )
}

function changesOf(file: string, text: string): CodeChange[] {
  const [head = '', ...lines] = text.trimEnd().split('\n')
  const names = head.trimEnd().split(',')
  const columnOf = (name: string): number => {
    const column = names.indexOf(name)
    if (column === -1) throw new Error(`${file} has no column ${name}`)
    return column
  }
  const features = columns.map(columnOf)
  const date = columnOf('date')
  const bug = columnOf('bug')
  return lines
    .map((line) => {
      const cells = line.split(',').map(Number)
      return {
        date: cells[date]!,
        bad: cells[bug]! > 0,
        features: features.map((column) => cells[column]!),
      }
    })
    .sort((a, b) => a.date - b.date)
}
