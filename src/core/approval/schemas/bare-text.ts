/** What a program gets from a text such as `1.10` or `no`, which is stored as a string and delivered without quotes. */

/** Helm reads YAML 1.1, in which `no` is a boolean and `0755` is octal. Other files are read as YAML 1.2 or TOML. */
export function readBareText(text: string, isForHelm: boolean): string | number | boolean {
  if (/^(True|TRUE)$/.test(text) || (isForHelm && /^([yY]|[yY]es|YES|[oO]n|ON)$/.test(text)))
    return true
  if (/^(False|FALSE)$/.test(text) || (isForHelm && /^([nN]o?|NO|[oO]ff|OFF)$/.test(text)))
    return false
  const digits = text.replace(/^[-+]/, '').replaceAll('_', '')
  const size = Number(isForHelm && /^0[0-7]+$/.test(digits) ? `0o${digits}` : digits)
  if (!Number.isFinite(size)) return text
  return text.startsWith('-') ? 0 - size : size
}
