/** Recorded logs for the tests of the state store. Their signatures are not checked. */
import assert from 'node:assert/strict'
import { decodeGenesis, type Genesis } from '../../../../src/core/approval/index.js'
import type { Machine } from '../../../../src/domain/queries/machine.js'
import type { Applied, Command } from '../../../../src/core/state-machine/index.js'
import { decodeCommand } from '../../../../src/wire/index.js'
import { readRepositoryFile } from '../../../support/repository.js'

export interface History {
  readonly genesis: Genesis
  readonly clusterId: string
  readonly log: readonly (Command | null)[]
}

/** Reads a log from test/fixtures/logs/. */
export function recorded(name: string): History {
  const [first, ...lines] = readRepositoryFile(`test/fixtures/logs/${name}`)
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as { genesis: string; entry: string | null })
  const decoded = decodeGenesis(Buffer.from(first!.genesis, 'base64'))
  assert.equal(decoded.kind, 'ok')
  const log = lines
    .slice(0, -1)
    .map(({ entry }) => (entry === null ? null : decodeCommand(Buffer.from(entry, 'base64'))))
  return { ...decoded, log }
}

const believe = (): boolean => true

export function applyTo(machine: Machine, index: number, command: Command | null): Applied {
  return command ? machine.apply({ index, term: 1, command }, believe) : machine.skip(index, 1)
}
