/** Seed inputs from the recorded logs, which contain every kind of message. */
import type { Command } from '../../../src/core/state-machine/index.js'
import { decodeCommand } from '../../../src/wire/index.js'
import { readRepositoryFile } from '../../support/repository.js'

interface Line {
  readonly genesis?: string
  readonly entry?: string | null
}

const logs = [
  'level-1',
  'level-4',
  'level-5',
  'level-6',
  'level-7',
  'healed-at-7',
  'level-9',
  'level-10',
  'level-11',
  'level-12',
  'level-13',
  'level-14',
  'zoned-at-14',
]

const lines = logs.flatMap((name) =>
  readRepositoryFile(`test/fixtures/logs/${name}.ndjson`)
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Line),
)

const bytesOf = (base64: string | null | undefined): Uint8Array[] =>
  typeof base64 === 'string' ? [new Uint8Array(Buffer.from(base64, 'base64'))] : []

export const geneses: readonly Uint8Array[] = lines.flatMap(({ genesis }) => bytesOf(genesis))

export const commands: readonly Command[] = lines
  .flatMap(({ entry }) => bytesOf(entry))
  .map(decodeCommand)

export const submitted = commands.filter((command) => command.kind === 'submit')

/** Returns the first item of each kind. Many similar seeds only slow a fuzzer down. */
export function oneOfEach<Item>(items: readonly Item[], kindOf: (item: Item) => string): Item[] {
  return [...new Map(items.toReversed().map((item) => [kindOf(item), item])).values()]
}
