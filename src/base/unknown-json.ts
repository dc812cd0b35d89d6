/** Lenient readers for foreign JSON. A value of an unexpected type counts as absent. */

export function isObject(json: unknown): json is Readonly<Record<string, unknown>> {
  return typeof json === 'object' && json !== null && !Array.isArray(json)
}

export function membersOf(json: unknown): Readonly<Record<string, unknown>> {
  return isObject(json) ? json : {}
}

export function listOf(json: unknown): readonly unknown[] {
  return Array.isArray(json) ? json : []
}

export function textOf(json: unknown): string {
  return typeof json === 'string' ? json : ''
}
