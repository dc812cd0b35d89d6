/** Says why values cannot become the files of a plan, before anything is written. */
import { readFile } from 'node:fs/promises'
import { isDeepStrictEqual } from 'node:util'
import { CountersignError } from '../../base/errors.js'
import { faultOf, type ValueFault, type Values } from '../../client/replica/index.js'
import { refuseExposure } from './exposure.js'
import type { InstallerOptions } from './installer.js'
import { readingOf } from './layouts-above.js'
import { configurationOf } from './memory.js'
import { emptyRefusal, isEmptyByMistake, openValues, renderFiles } from './render-files.js'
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

  async faultIn(values: Values): Promise<ValueFault | null> {
    const { plan, memory, isOnce, key } = this.#options
    const blame = (error: CountersignError): ValueFault =>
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
      for (const file of files) await refuseExposure(file)
      const objection = await this.#validator?.objectTo(files, opened.values)
      if (!objection) return null
      const { error, text, kind, isTrouble } = objection
      // The later objections are to values that the replica only tries in its search.
      if (!this.#hasObjected) this.warnOnce(text)
      this.#hasObjected = true
      return { ...blame(error), kind, ...(isTrouble && { paths: [] }) }
    } catch (thrown) {
      const fault = { mustKeep: plan.prefix, ...blame(CountersignError.from(thrown)) }
      // A single run that does not report has only its exit code to say that its identity is out of date.
      const mustFail = fault.mayLackIdentity && isOnce && (key ?? plan.revertAfterMs) === undefined
      return mustFail || this.#refusesRunningValue(fault, values) ? { ...fault, paths: [] } : fault
    }
  }

  /** Call this before each installation. */
  renewWarnings(): void {
    this.#warnings = { before: this.#warnings.now, now: new Set() }
  }

  /** If a tag would spoil a value that the service already runs, the template is at fault, and no older value may stand in. */
  #refusesRunningValue({ error, paths }: ValueFault, values: Values): boolean {
    if (error.code !== 'VALUES_REFUSED') return false
    const running = this.#options.memory.configuration?.values
    return paths.some(
      (path) => running?.has(path) && isDeepStrictEqual(running.get(path), values.get(path)?.value),
    )
  }
}
