/** A setting as it is read from a file, and where it goes. */
import type { Json } from '../../../core/signing/index.js'
import type {
  ConvertedFlags,
  RawValue,
  SettingsFormat,
  Spelling,
} from '../../../domain/formats/index.js'

export interface Setting {
  readonly path: string
  readonly value: Json
  /** The value as written in the file. Its type is decided again when it is compared with an active value. */
  readonly written: RawValue
  /** The file's path relative to the imported folder. */
  readonly file: string
  /** The file's prefix, where its layout lies. It ends in "/". */
  readonly prefix: string
  /** The names that lead to the value from the top of the file. */
  readonly names: readonly string[]
  /** The spelling of each of `names`. */
  readonly spellings: readonly (Spelling | undefined)[]
  /** Whether quotes decide a type in the file's format. */
  readonly isTyped: boolean
  readonly format?: Placing['format']
  /** Set if the author chose how many levels become paths, so that the active values do not decide it. */
  readonly hasLevels?: boolean
  /** Set for a secret that was taken out of the list or mapping at this path. It is always sealed. */
  readonly partOf?: string
  /** Set for a flag from a file of another product. Such a file is only read. */
  readonly conversion?: Conversion
}

export interface Placing {
  /** The prefix for the settings. It ends in "/". */
  readonly below: string
  /** How many levels of names become path segments. Deeper names stay in the value. With 0, a file is one value. Infinity if the author chose none. */
  readonly levels: number
  /** If absent, the extension decides. */
  readonly format?: SettingsFormat | undefined
  /** The one to take from an export of Unleash. */
  readonly environment?: string | undefined
}

export interface Conversion {
  readonly product: ConvertedFlags['product']
  /** For the author and the approvers. They are not escaped. */
  readonly notes: readonly string[]
  /** The paths of the flags that could not be converted. */
  readonly leftOut: readonly string[]
}
