import { shellWord } from '../../base/shell-word.js'
import { canonicalText, type Json } from '../../core/signing/index.js'

/** Returns the option of `propose` that sets exactly this value. It is quoted for a shell, but not escaped. */
export function setOption(path: string, value: Json): string {
  return typeof value === 'string'
    ? `--set-string ${shellWord(path)}=${shellWord(value)}`
    : `--set ${shellWord(path)}=${shellWord(canonicalText(value))}`
}
