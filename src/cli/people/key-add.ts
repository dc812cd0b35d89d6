import type { Command } from 'commander'
import type { OpenSession } from '../command-module.js'
import { codeOption } from './invited.js'
import { keyFileOption, proposeNewKey, type KeySource } from './new-key.js'
import { addTextOptions, type TextOptions } from '../shared-options.js'

export function define(command: Command, open: OpenSession): void {
  addTextOptions(
    command
      .argument('<person>', 'owner of the key: id or full name')
      .option(...keyFileOption)
      .addOption(codeOption()),
  ).action((text: string, options: TextOptions & KeySource) => proposeNewKey(open(), text, options))
}
