/** Makes a program's environment from values. No error quotes a value, because other people read the reasons. */
import { badInput } from '../../base/failures.js'
import { SecretOpener, type OpenedValues } from '../../client/api/secrets/secret-opener.js'
import { isUnset } from '../../client/replica/index.js'
import { deliver, type EnvironmentVariables } from '../../domain/formats/settings/deliver.js'
import type { Json } from '../../core/signing/index.js'
import { withoutClosedSecrets, type UnopenedSecret } from './closed-secrets.js'

export type { EnvironmentVariables }
type Values = readonly (readonly [path: string, value: Json])[]

export interface EnvironmentOptions {
  readonly prefix: string
  /** Further prefixes, whose values join those of `prefix`. */
  readonly shared?: readonly string[]
  readonly command: readonly string[]
  readonly inherited: Readonly<Record<string, string | undefined>>
  readonly systemBytesMax?: number | undefined
  /** The names that a setting may have although they can run code. */
  readonly allowed: readonly string[]
  /** The text of the identity file. */
  readonly identity: string | undefined
  /** The name of the service, if it has one. */
  readonly service?: string | undefined
  /** What an error suggests if there is no identity. */
  readonly identityOption?: string
  /** If set, a secret that does not open is left to the inherited environment, and named here. */
  readonly leftOut?: ((secret: UnopenedSecret) => void) | undefined
  /** What tells the program of its local port, if it has one. No setting replaces these. */
  readonly portVariables?: Readonly<Record<string, string>> | undefined
}

export class ProgramEnvironments {
  readonly #options: EnvironmentOptions
  readonly #opener: SecretOpener
  /** The same values are asked for when they are checked, when they are used, and at each change of health. */
  #latest: { readonly values: Values; readonly environment: EnvironmentVariables } | undefined

  constructor(options: EnvironmentOptions) {
    const { identity, service, identityOption = '--identity <file>' } = options
    this.#options = options
    this.#opener = new SecretOpener({
      identity,
      service,
      whyClosed: (path) =>
        identity === undefined ? badInput(`${path} is sealed. Add ${identityOption}.`) : null,
    })
  }

  /** Throws INPUT_INVALID or CANNOT_OPEN if the program cannot or must not get these values. */
  async of(values: Values): Promise<EnvironmentVariables> {
    if (this.#latest === undefined || !areIdentical(this.#latest.values, values)) {
      this.#latest = { values, environment: await this.#make(values) }
    }
    return this.#latest.environment
  }

  /** Returns what a local port serves. A secret that is left to the inherited environment comes from there too. */
  async served(values: Values): Promise<OpenedValues> {
    const { prefix, shared = [], inherited, leftOut } = this.#options
    const opened = await this.#opener.open(values)
    if (leftOut === undefined) return opened
    const own = new Map<string, Json>()
    const others = withoutClosedSecrets([prefix, ...shared], opened, ({ path, variable }) => {
      if (inherited[variable] !== undefined) own.set(path, inherited[variable])
    })
    return { ...opened, values: new Map([...others, ...own]) }
  }

  async #make(values: Values): Promise<EnvironmentVariables> {
    const { prefix, shared = [], allowed, command, systemBytesMax, leftOut } = this.#options
    const { portVariables } = this.#options
    const prefixes = [prefix, ...shared]
    if (isUnset(values)) {
      throw badInput(`Nothing that this reader may read is set under ${prefixes.join(' or ')}.`)
    }
    const inherited = new Map<string, string>()
    for (const [name, text] of Object.entries(this.#options.inherited)) {
      // The program gets its secrets, and has no need to find the key to all others.
      if (text !== undefined && name !== 'COUNTERSIGN_IDENTITY') inherited.set(name, text)
    }
    const opened = await this.#opener.open(values)
    const reading = {
      from: prefix,
      shared,
      as: 'environment',
      allowed,
      inherited,
      command,
      systemBytesMax,
      hasPort: portVariables !== undefined,
    } as const
    const given = leftOut ? withoutClosedSecrets(prefixes, opened, leftOut) : opened.values
    const environment = deliver(reading, given, opened.secrets)
    return portVariables ? new Map([...environment, ...Object.entries(portVariables)]) : environment
  }
}

function areIdentical(a: Values, b: Values): boolean {
  return a.length === b.length && a.every((one, at) => one[0] === b[at]?.[0] && one[1] === b[at][1])
}

export function isSameEnvironment(a: EnvironmentVariables, b: EnvironmentVariables): boolean {
  return a.size === b.size && [...a].every(([name, text]) => b.get(name) === text)
}
