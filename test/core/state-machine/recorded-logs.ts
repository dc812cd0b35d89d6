/** Reads the logs in test/fixtures/logs/. Each has genesis, then a line for each entry, then the last state digest. */
import { decodeGenesis, type Genesis } from '../../../src/core/approval/index.js'
import { createMachine, type Machine } from '../../../src/domain/queries/machine.js'
import { fromBase64, verifyStrict } from '../../../src/core/signing/index.js'
import type { Applied } from '../../../src/core/state-machine/index.js'
import { decodeCommand } from '../../../src/wire/index.js'
import { readRepositoryFile } from '../../support/repository.js'

export interface Line {
  readonly genesis?: string
  readonly entry?: string | null
  readonly digest?: string
}

export function linesOf(name: string): readonly Line[] {
  return textOf(name)
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as Line)
}

export function textOf(name: string): string {
  return readRepositoryFile(`test/fixtures/logs/${name}.ndjson`)
}

export function genesisOf(lines: readonly Line[]): { genesis: Genesis; clusterId: string } {
  const decoded = decodeGenesis(bytesOf(lines[0]?.genesis))
  if (decoded.kind === 'refused') throw new Error(decoded.refusal.message)
  return decoded
}

/** Applies the entry at this index, which is also the number of its line. */
export function applyLine(machine: Machine, lines: readonly Line[], index: number): Applied {
  const { entry } = lines[index]!
  if (entry === null) return machine.skip(index, 1)
  return machine.apply({ index, term: 1, command: decodeCommand(bytesOf(entry)) }, verifyStrict)
}

export function replayed(lines: readonly Line[]): Machine {
  const { genesis, clusterId } = genesisOf(lines)
  const machine = createMachine(genesis, clusterId)
  for (let index = 1; index < lines.length - 1; index++) applyLine(machine, lines, index)
  return machine
}

export function bytesOf(base64: string | null | undefined): Uint8Array {
  const bytes = fromBase64(base64 ?? '')
  if (bytes === null) throw new Error('the recorded log holds bytes that are not base64')
  return bytes
}
