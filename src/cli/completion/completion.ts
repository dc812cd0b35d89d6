import { Argument, type Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { shells, type Shell } from './candidates.js'

export function define(command: Command, open: OpenSession): void {
  command
    .addArgument(new Argument('<shell>', 'which shell').choices(Object.keys(shells)))
    .addHelpText('after', remarks)
    .action((shell: Shell) => {
      open().output.result({ shell, script: shells[shell] }, () => [shells[shell].trimEnd()])
    })
}

const remarks = `
Completes commands and options, and asks the cluster for changes and paths.
To use it in the current shell only:
  source <(countersign completion bash)`
