/** Generates the pages of docs/ that each mirror one table of the program. */

/** docs/reference/errors.md from the tables of src/base/error-table.ts. `runbook` is the index that says where each entry is. */
export function errorsPage({ errorTable, exitCodes }, runbook) {
  const entryOf = (anchor) => {
    const entry = new RegExp(`runbook-\\w+\\.md#${anchor}(?=\\))`).exec(runbook)?.[0]
    return entry && `docs/operating/${entry}`
  }
  const returned = Object.entries(errorTable).filter(([, row]) => !row.isReserved)
  const sections = Object.entries(exitCodes).flatMap(([exit, meaning]) => {
    const errors = returned.filter(([, row]) => row.exit === Number(exit))
    if (errors.length === 0) return []
    return [`### ${exit}: ${meaning}`, '', ...listByStatus(errors, entryOf)]
  })
  return [
    '<!-- Made from src/base/error-table.ts by `npm run generate`. Do not edit. -->',
    '',
    '# Errors',
    '',
    'Every error has a stable code, a message for people, and details for programs. Match on the code,',
    'not on the message. A code is never renamed or reused.',
    '',
    'At a terminal, the code comes last. When stderr is piped, it is the first word after `error`, and with `--json` it is',
    '`error.code`. HTTP has it in the JSON body, and gRPC in [the trailers](docs/reference/protocol.md#errors).',
    '',
    '*Retry* means that the same request may succeed later. A signed message that is sent again never',
    'counts twice: the cluster returns its first result.',
    '',
    '## Exit codes of the command line',
    '',
    'Success is 0. Each error stands under its exit code, and under its statuses in gRPC and HTTP.',
    '',
    ...sections,
  ].join('\n')
}

function listByStatus(errors, entryOf) {
  const formatStatus = ([, { grpc, http }]) => `${grpc}, HTTP ${http}:`
  const formatError = ([code, { retryable, sentence, runbook }]) => {
    const link = runbook === undefined ? '' : ` [Runbook](${entryOf(runbook)})`
    return `- \`${code}\`: ${retryable ? '*Retry.* ' : ''}${sentence}${link}`
  }
  return [...new Set(errors.map(formatStatus))].flatMap((status) => [
    status,
    '',
    ...errors.filter((error) => formatStatus(error) === status).map(formatError),
    '',
  ])
}

/** docs/reference/metrics.md from the catalogue of src/server/api/metrics. */
export function metricsPage(catalogue) {
  const metrics = Object.entries(catalogue)
  const formatMetric = ([name, { labels, help }]) =>
    `- \`${name}${labels.length === 0 ? '' : `{${labels.join(', ')}}`}\`: ${help}`
  const sections = [...new Set(metrics.map(([, { type }]) => type))].flatMap((type) => [
    `## ${type[0].toUpperCase()}${type.slice(1)}s`,
    '',
    ...metrics.filter(([, row]) => row.type === type).map(formatMetric),
    '',
  ])
  return [
    '<!-- Made from src/server/api/metrics/metric-catalogue.ts by `npm run generate`. Do not edit. -->',
    '',
    '# Metrics',
    '',
    'Each node serves `GET /metrics` on its status port, in the Prometheus text format. Names and labels',
    'are stable. The usual metrics of a Node process (`process_*`, `nodejs_*`) are there too. Counters',
    'start at 0 with the process. For alerts, see [Monitoring](docs/operating/monitoring.md).',
    '',
    ...sections,
  ].join('\n')
}
