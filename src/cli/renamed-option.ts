import { Option } from 'commander'

/** An option whose released spelling still works, but is not shown. The parsed options hold it under the old name. */
export class RenamedOption extends Option {
  readonly #oldName: string

  constructor(flags: string, oldName: string, description: string) {
    super(flags, description)
    this.#oldName = oldName
    // Commander accepts this second flag, and its help prints only `flags`.
    this.short = `--${oldName}`
  }

  override attributeName(): string {
    return this.#oldName
  }
}
