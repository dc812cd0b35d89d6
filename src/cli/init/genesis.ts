import type { Command } from 'commander'
import { decodeGenesis } from '../../core/approval/index.js'
import { unlessRefused } from '../../base/failures.js'
import { shortCode } from '../../core/signing/index.js'
import type { OpenSession } from '../command-module.js'
import { genesisLines } from '../present/genesis-sheet.js'
import { readJsonBytes } from '../../domain/formats/index.js'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('[file]', 'a genesis.json (default: the one in the cluster folder)')
    .addHelpText('after', remarks)
    .action(async (file: string | undefined) => {
      const { output, cluster, resolve } = open()
      const bytes =
        file === undefined ? (await cluster()).genesisBytes : await readJsonBytes(resolve(file))
      const { genesis, clusterId } = unlessRefused(decodeGenesis(bytes))
      const code = shortCode(clusterId)
      output.result({ shortCode: code, clusterId, genesis }, () => [
        `fingerprint  ${output.style.bold(code)}`,
        `cluster      ${genesis.name} (${clusterId})`,
        ...genesisLines(genesis),
      ])
      output.note(
        '',
        'Compare the fingerprint with the others. The same fingerprint means the same file.',
      )
    })
}

const remarks = `
Works offline. Before you trust the cluster, compare the fingerprint with the
others, by phone or in person. All people, keys and rules derive from this file.`
