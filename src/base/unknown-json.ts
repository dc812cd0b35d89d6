/** Lenient readers for foreign JSON. A value of an unexpected type counts as absent. */

export function membersOf(json: unknown): Readonly<Record<string, unknown>> {
  const isObject = typeof json === 'object' && json !== null && !Array.isArray(json)
  return isObject ? (json as Readonly<Record<string, unknown>>) : {}
}

export function listOf(json: unknown): readonly unknown[] {
  return Array.isArray(json) ? json : []
}

export function textOf(json: unknown): string {
  return typeof json === 'string' ? json : ''
}
