/** Makes a program's environment from values. No error quotes a value, because other people read the reasons. */
import { badInput } from '../../base/failures.js'
import { sealedSetting } from '../../client/held-sealed.js'
import { openSealedJson } from '../../client/index.js'
import { isUnset } from '../../client/unit/index.js'
import { treeOf, variablesOf } from '../../formats/index.js'
import type { Json } from '../../signing/index.js'
import { canRunCode } from './code-names.js'

/** One variable, with its name. Linux takes no more. Exceeded: the values are refused. See docs/limits.md#exec. */
export const variableBytesMax = 128 * 1024
/** All variables and arguments. macOS takes this much, and Linux usually twice as much. Exceeded: the same. */
const environmentBytesMax = 1024 * 1024

export type Environment = ReadonlyMap<string, string>
type Values = readonly (readonly [path: string, value: Json])[]
type Sealed = NonNullable<ReturnType<typeof sealedSetting>>

export interface EnvironmentOptions {
  readonly prefix: string
  readonly command: readonly string[]
  readonly inherited: Readonly<Record<string, string | undefined>>
  /** The names that a setting may have although they can run code. */
  readonly allowed: readonly string[]
  /** The text of the identity file. */
  readonly identity: string | undefined
  /** What an error suggests if there is no identity. */
  readonly identityOption?: string
}

/** The system counts a zero byte and a pointer for each text. */
const bytesPerText = 9

export class Environments {
  readonly #options: EnvironmentOptions
  /** The latest secret of each path, so that a change decrypts only what it has changed. */
  readonly #opened = new Map<string, { readonly ciphertext: string; readonly secret: Json }>()
  /** The same values are asked for when they are checked, when they are used, and at each change of health. */
  #latest: { readonly values: Values; readonly environment: Environment } | undefined

  constructor(options: EnvironmentOptions) {
    this.#options = options
  }

  /** Throws INPUT_INVALID or CANNOT_OPEN if the program cannot or must not get these values. */
  async of(values: Values): Promise<Environment> {
    if (this.#latest === undefined || !areIdentical(this.#latest.values, values)) {
      this.#latest = { values, environment: await this.#make(values) }
    }
    return this.#latest.environment
  }

  async #make(values: Values): Promise<Environment> {
    const { prefix, inherited, command } = this.#options
    if (isUnset(values)) {
      throw badInput(`Nothing that this reader may read is set under ${prefix}.`)
    }
    const opened: Values[number][] = []
    for (const [path, value] of values) {
      const sealed = sealedSetting(path, value)
      opened.push([path, sealed === null ? value : await this.#open(path, sealed)])
    }
    const environment = new Map<string, string>()
    for (const [name, text] of Object.entries(inherited)) {
      // The program gets its secrets, and has no need to find the key to all others.
      if (text !== undefined && name !== 'COUNTERSIGN_IDENTITY') environment.set(name, text)
    }
    for (const [name, text] of variablesOf(treeOf(prefix, opened))) {
      this.#check(name, text)
      environment.set(name, text)
    }
    const texts = [...command, ...Array.from(environment, ([name, text]) => `${name}=${text}`)]
    const bytes = texts.reduce((sum, text) => sum + Buffer.byteLength(text) + bytesPerText, 0)
    if (bytes > environmentBytesMax) {
      throw badInput(
        `The environment and the arguments have ${bytes} bytes, and the limit is ${environmentBytesMax}. Read a narrower prefix.`,
      )
    }
    return environment
  }

  #check(name: string, text: string): void {
    if (canRunCode(name) && !this.#options.allowed.includes(name)) {
      throw badInput(
        `The variable ${name} can make a program run other code. Rename the setting, or add --allow ${name}.`,
      )
    }
    if (Buffer.byteLength(`${name}=${text}\0`) > variableBytesMax) {
      throw badInput(
        `${name} is longer than the ${variableBytesMax} bytes of a variable. Let the file agent write it to a file.`,
      )
    }
  }

  async #open(path: string, sealed: Sealed): Promise<Json> {
    const { ciphertext } = sealed
    const { identity, identityOption = '--identity <file>' } = this.#options
    if (identity === undefined) throw badInput(`${path} is sealed. Add ${identityOption}.`)
    const known = this.#opened.get(path)
    if (known?.ciphertext === ciphertext) return known.secret
    const secret = await openSealedJson(path, sealed, identity)
    this.#opened.set(path, { ciphertext, secret })
    return secret
  }
}

function areIdentical(a: Values, b: Values): boolean {
  return a.length === b.length && a.every((one, at) => one[0] === b[at]?.[0] && one[1] === b[at][1])
}

export function isSameEnvironment(a: Environment, b: Environment): boolean {
  return a.size === b.size && [...a].every(([name, text]) => b.get(name) === text)
}
