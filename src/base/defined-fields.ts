type Defined<Source, Key extends keyof Source> = {
  -readonly [Name in Key]?: Exclude<Source[Name], undefined>
}

/**
 * Copies the fields that are not undefined: all, or those named in `keys`. Use it before a spread, where a field set to
 * undefined would overwrite a default.
 */
export function definedFields<const Source extends object, Key extends keyof Source = keyof Source>(
  source: Source,
  keys: readonly Key[] = Object.keys(source) as Key[],
): Defined<Source, Key> {
  const defined: Partial<Source> = {}
  for (const key of keys) if (source[key] !== undefined) defined[key] = source[key]
  return defined as Defined<Source, Key>
}
