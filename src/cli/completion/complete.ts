import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { knownValues, readTypedLine } from './candidates.js'
import { escapeLine } from '../terminal-text.js'

/** A short timeout, because the user is waiting after pressing Tab. */
const timeout = '2s'

export function define(command: Command, open: OpenSession): void {
  command
    .argument('<words...>', 'what is typed after "countersign"; its last word may be empty')
    .action(async (words: readonly string[]) => {
      const program = command.parent ?? command
      const typed = await readTypedLine(program, words)
      // Apply the global options, so that `approve --dir c <Tab>` asks the cluster of that folder.
      program.parseOptions([...typed.shared])
      program.setOptionValueWithSource('timeout', timeout, 'cli')
      const session = open()
      const { command: called, expected, last } = typed
      const candidates =
        expected.kind === 'words'
          ? expected.candidates
          : await knownValues(session, {
              placeholder: expected.of,
              beginning: last,
              command: called,
            })
      const fitting = candidates.filter(({ word }) => word.startsWith(last))
      session.output.result({ candidates: fitting }, () =>
        fitting.map(({ word, about }) => `${escapeLine(word)}\t${escapeLine(about)}`),
      )
    })
}
