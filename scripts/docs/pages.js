/** Generates the pages of docs/ that each mirror one table of the program. */

/** docs/errors.md from the tables of src/base/error-table.ts. `runbook` is the index that says where each entry is. */
export function errorsPage({ errorTable, exitCodes }, runbook) {
  const entryOf = (anchor) => new RegExp(`runbook-\\w+\\.md#${anchor}(?=\\))`).exec(runbook)?.[0]
  const returned = Object.entries(errorTable).filter(([, row]) => !row.isReserved)
  const rows = returned.map(
    ([code, row]) =>
      `| \`${code}\` | ${row.grpc} | ${row.http} | ${row.exit} | ${row.retryable ? '*Retry.* ' : ''}${row.sentence.replaceAll('|', '\\|')}${row.runbook === undefined ? '' : ` [Runbook](${entryOf(row.runbook)})`} |`,
  )
  return [
    '<!-- Made from src/base/error-table.ts by `npm run generate`. Do not edit. -->',
    '',
    '# Errors',
    '',
    'Every error has a stable code, a message for people, and details for programs. Match on the code,',
    'not on the message. A code is never renamed or reused.',
    '',
    '| interface | where the code is |',
    '|---|---|',
    '| command line | at a terminal: last. When stderr is piped: the first word after `error`. With `--json`: `error.code` |',
    '| [gRPC](protocol.md#grpc) | in the trailer `countersign-refusal-bin`, and as `reason` of a `google.rpc.ErrorInfo` in `grpc-status-details-bin` |',
    '| HTTP | in the JSON body |',
    '',
    '## Error codes',
    '',
    '*Retry* means that the same request may succeed later. A signed message that is sent again never',
    'counts twice: the cluster returns its first result.',
    '',
    '| code | gRPC | HTTP | exit | meaning and what to do |',
    '|---|---|---|---|---|',
    ...rows,
    '',
    '## Exit codes of the command line',
    '',
    '| exit | meaning |',
    '|---|---|',
    ...Object.entries(exitCodes).map(([code, meaning]) => `| ${code} | ${meaning} |`),
    '',
  ].join('\n')
}

/** docs/metrics.md from the catalogue of src/server/admin. */
export function metricsPage(catalogue) {
  const rows = Object.entries(catalogue).map(
    ([name, { type, labels, help }]) =>
      `| \`${name}\` | ${type} | ${labels.map((label) => `\`${label}\``).join(' ')} | ${help} |`,
  )
  return [
    '<!-- Made from src/server/admin/metric-catalogue.ts by `npm run generate`. Do not edit. -->',
    '',
    '# Metrics',
    '',
    'Each node serves `GET /metrics` on its status port, in the Prometheus text format. Names and labels',
    'are stable. The usual metrics of a Node process (`process_*`, `nodejs_*`) are there too. Counters',
    'start at 0 with the process. For alerts, see [Monitoring](monitoring.md).',
    '',
    '| metric | type | labels | meaning |',
    '|---|---|---|---|',
    ...rows,
    '',
  ].join('\n')
}
