/** Says why values cannot become the files of a plan, before anything is written. */
import { readFile } from 'node:fs/promises'
import { CountersignError } from '../../base/errors.js'
import { faultOf, type Fault, type Values } from '../../client/replica/index.js'
import type { InstallerOptions } from './installer.js'
import { readingOf } from './layouts-above.js'
import { configurationOf } from './memory.js'
import {
  emptyRefusal,
  isEmptyByMistake,
  openValues,
  renderFiles,
  type OpenedValues,
  type RenderedFile,
} from './render-files.js'
import { Validator } from './validator.js'

export class FileCheck {
  readonly #options: InstallerOptions
  readonly #validator: Validator | undefined
  #warnings = { before: new Set<string>(), now: new Set<string>() }
  #hasObjected = false

  constructor(options: InstallerOptions) {
    const { check } = options.plan
    this.#options = options
    this.#validator = check && new Validator(check, options)
  }

  /** A warning is printed once for as long as it applies, and not with every change. */
  readonly warnOnce = (text: string): void => {
    const { before, now } = this.#warnings
    if (!before.has(text) && !now.has(text)) this.#options.warn(text)
    now.add(text)
  }

  forget(): void {
    this.#validator?.forget()
    this.#hasObjected = false
  }

  async faultIn(values: Values): Promise<Fault | null> {
    const { plan, memory, isOnce, key } = this.#options
    const blame = (error: CountersignError): Fault =>
      faultOf(error, error, plan.prefix, readingOf(plan).reads)
    try {
      const opened = await openValues(plan, configurationOf(values))
      const files = renderFiles(plan, opened)
      plan.serve?.template.render(opened.values, undefined, opened.secrets, '')
      for (const { to, template } of files.filter(isEmptyByMistake)) {
        const former = await readFile(to).catch(() => memory.taken(to))
        if (former?.toString().trim())
          return { kind: 'named', error: emptyRefusal(to), paths: template.reads }
      }
      const objection = await this.#validator?.objectTo(files, opened.values)
      if (!objection) return null
      const { error, text, kind } = objection
      // The later objections are to values that the unit only tries in its search.
      if (!this.#hasObjected && kind !== 'broken check') this.warnOnce(text)
      this.#hasObjected = true
      return { ...blame(error), kind }
    } catch (thrown) {
      const fault = { mustKeep: plan.prefix, ...blame(CountersignError.from(thrown)) }
      // A single run that does not report has only its exit code to say that its identity is out of date.
      const mustFail = fault.mayLackIdentity && isOnce && (key ?? plan.revertAfterMs) === undefined
      return mustFail ? { ...fault, paths: [] } : fault
    }
  }

  /** Call this before each installation. */
  async warnIfUnchecked(files: readonly RenderedFile[], { values }: OpenedValues): Promise<void> {
    this.#warnings = { before: this.#warnings.now, now: new Set() }
    const objection = this.#hasObjected && (await this.#validator?.objectTo(files, values))
    if (objection)
      this.warnOnce(`${objection.text} Installing the files without it. See check in the plan.`)
  }
}
