/** Has every command check its `--title`, `--reason` and `--comment` for a secret, so that a new one cannot forget to. */
import type { Command } from 'commander'
import type { CliEnvironment } from './environment.js'
import type { Session } from './session.js'
import { textNames } from './shared-options.js'

/** Call this after the command's options are defined. */
export function guardTextOptions(command: Command, environment: CliEnvironment): void {
  if (!command.options.some((option) => textNames.includes(option.name()))) return
  command.hook('preAction', async (_, running) => {
    // The hook of a command also runs for its subcommands, which have their own.
    if (running !== command) return
    const options = command.optsWithGlobals<Session['options'] & Record<string, string>>()
    const { title, reason, comment } = options
    if ((title ?? reason ?? comment) === undefined) return
    const { checkTexts } = await import('./sealing/check-texts.js')
    await checkTexts({ environment, options }, { title, reason, comment })
  })
}
