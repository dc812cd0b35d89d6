/** Reads a pasted text as `import` reads a file. Such a text may have no name that tells its format. */
import { CountersignError } from '../../../base/errors.js'
import { badInput } from '../../../base/failures.js'
import {
  documentBytesMax,
  readValuesText,
  type SettingsFormat,
} from '../../../domain/formats/index.js'
import { refuseCollisions, settingsIn } from '../read/read-settings.js'
import type { Setting } from '../read/setting.js'

export interface Pasted {
  /** The prefix for the settings. It ends in "/". */
  readonly below: string
  readonly format: SettingsFormat
  readonly settings: readonly Setting[]
  /** One for each line that other programs would read differently. They are not escaped. */
  readonly warnings: readonly string[]
}

/** Without a format, the text must be valid either as `.env` or as YAML, which includes JSON. */
export function readPasted(
  text: string,
  format: SettingsFormat | undefined,
  below: string,
): Pasted {
  if (Buffer.byteLength(text) > documentBytesMax)
    throw badInput(`The text is larger than ${documentBytesMax} bytes.`)
  if (format !== undefined) return readAs(text, format, 'The text', below)
  const env = attempt(() => readAs(text, 'env', 'As .env, the text', below))
  const yaml = attempt(() => readAs(text, 'yaml', 'As YAML, the text', below))
  // YAML would take a broken line such as `A="b: c` for a name with a value.
  const isYaml =
    !(yaml instanceof Error) && !yaml.settings.some(({ names }) => names[0]?.includes('='))
  if (!(env instanceof Error)) {
    if (isYaml) throw badInput('The text is valid both as .env and as YAML. Choose its format.')
    return env
  }
  if (isYaml) return yaml
  const faults = [env, yaml].flatMap((one) => (one instanceof Error ? one.message : []))
  throw badInput([...faults, 'Correct it, or choose its format.'].join('\n'))
}

function readAs(text: string, format: SettingsFormat, shown: string, below: string): Pasted {
  const warnings: string[] = []
  const reading = {
    warn: (line: string) => void warnings.push(line),
    keepsEmptySections: true,
  }
  const document = readValuesText(text, format, shown, reading)
  const settings = settingsIn(document, shown, { below, levels: Infinity, format })
  refuseCollisions(settings)
  return { below, format, settings, warnings }
}

function attempt(read: () => Pasted): Pasted | CountersignError {
  try {
    return read()
  } catch (thrown) {
    if (thrown instanceof CountersignError) return thrown
    throw thrown
  }
}
