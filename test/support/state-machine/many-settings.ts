/** Returns settings whose values name their release. From 400 on, no leaf has room for their paths. */
export function manySettings(
  count: number,
  release: number,
  prefix = '/prod/shop/',
): Record<string, string> {
  return Object.fromEntries(
    Array.from({ length: count }, (_, n) => [
      `${prefix}component_${n % 7}/outgoing_connections/failover_targets/preferred_upstream_endpoint_${n}`,
      `https://svc-${n}.example.com/v${release}`,
    ]),
  )
}
