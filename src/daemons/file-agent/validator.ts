/** Runs the plan's check on files before they are installed. */
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import { CountersignError, messageOf } from '../../base/errors.js'
import { sha256Hex } from '../../core/signing/index.js'
import { cleanLines, shortened } from '../output-text.js'
import { inFolder, quotesKey, runCommand, variablesFor, type CommandRun } from '../sandbox/index.js'
import type { InstallerOptions } from './installer.js'
import type { InstalledConfiguration } from './memory.js'
import type { PlannedCheck } from './read-plan.js'
import { contentOf, type RenderedFile } from './render-files.js'

const outputBytesMax = 600

type Options = Pick<InstallerOptions, 'plan' | 'memory' | 'variables'>

export interface ValidatorObjection {
  /** The kind of fault that it is for the replica. */
  readonly kind: 'vague' | 'broken check'
  /** True if the command did not get to check the files, so that no value is to blame. */
  readonly isTrouble: boolean
  /** It goes into reports, so it has nothing of the command's output. */
  readonly error: CountersignError
  /** For the agent's own log. */
  readonly text: string
}

export class Validator {
  readonly #check: PlannedCheck
  readonly #options: Options
  readonly #runs = new Map<string, CommandRun>()

  constructor(check: PlannedCheck, options: Options) {
    this.#check = check
    this.#options = options
  }

  /** Results hold for one attempt, because the command may also read other files, such as a certificate. */
  forget(): void {
    this.#runs.clear()
  }

  async objectTo(
    files: readonly RenderedFile[],
    values: InstalledConfiguration['values'],
  ): Promise<ValidatorObjection | null> {
    const { plan, memory } = this.#options
    const contents = files.map(contentOf)
    const found = await Promise.all(files.map(({ to }) => readFile(to).catch(() => null)))
    if (contents.every((content, at) => found[at]?.equals(content) === true)) return null
    const { ending, how, output } = await this.#run(contents)
    if (ending === 'passed') return null

    const said = `The check ${this.#check.name} ${how}`
    const isTrouble = ending === 'trouble'
    const next = isTrouble
      ? 'Make its command run on this machine, or remove check from the plan. Until then, no new file is installed.'
      : 'Correct the value or the template, or roll the change back.'
    const error = new CountersignError('VALUES_REFUSED', `${said}.`, { details: { next } })
    // Masking cannot make such output safe: a program may quote a secret in pieces, or encoded.
    const quote =
      files.some(({ hasSecret }) => hasSecret) || quotesKey(output, [plan.identities ?? ''])
        ? 'its output is withheld, because it may quote secrets'
        : shortened(cleanLines(output, values).join(' | '), outputBytesMax)
    const text = quote === '' ? `${said}.` : `${said} (${quote}).`
    const former = files.flatMap(({ to }, at) => found[at] ?? memory.taken(to) ?? [])
    // An edit by hand may have spoilt the files in place.
    const unedited = files.flatMap(({ to }, at) => memory.taken(to) ?? found[at] ?? [])
    const isNew = former.length < files.length
    if (!isTrouble && (isNew || (await this.#passes(former)) || (await this.#passes(unedited))))
      return { error, text, isTrouble, kind: 'vague' }
    // The service must get back the files that it had, as under /run after a reboot.
    if (files.every((file) => memory.taken(file.to)?.equals(contentOf(file)))) return null
    const both = isTrouble ? text : `${text} It does not pass the previous files either.`
    return { error, text: both, isTrouble, kind: 'broken check' }
  }

  async #passes(contents: readonly Buffer[]): Promise<boolean> {
    return (await this.#run(contents)).ending === 'passed'
  }

  async #run(contents: readonly Buffer[]): Promise<CommandRun> {
    const key = contents.map((content) => sha256Hex(content)).join()
    const known = this.#runs.get(key)
    if (known !== undefined) return known
    const run = await inFolder(this.#check, contents, async (folder) => {
      const variables = variablesFor(this.#options.variables, folder)
      const { signal } = new AbortController()
      const { ending, how, output } = await runCommand(this.#check, { folder, variables, signal })
      return { ending, how, output: output.replaceAll(folder + path.sep, '') }
    }).catch((thrown: unknown): CommandRun => {
      return { ending: 'trouble', how: `could not run: ${messageOf(thrown)}`, output: '' }
    })
    this.#runs.set(key, run)
    return run
  }
}
