/**
 * docs/reference/limits.md, from the doc comments of the constants in src/. CONTRIBUTING.md says how to write one. The sources are
 * parsed and not imported, so a limit can lie in any file and need not be exported.
 */
import ts from 'typescript'

const quotas = 'Quotas of a cluster'

/** The title and the introduction of each section, in the order of the page. */
const sections = {
  'Signed messages and documents':
    'Every node checks these for every entry. In a genesis file, the code is `GENESIS_INVALID`.',
  [quotas]:
    'These are the defaults that `countersign init` writes into `limits` of the genesis file.',
  JSON: 'Numbers above 2^53-1 also get `VALUE_NOT_CANONICAL`. Write them as strings.',
  'Keys and signatures': 'See [the formats](docs/reference/signing.md#signatures-and-keys).',
  'Proofs, notes and trust policies':
    'For `countersign audit` and for requests to a witness. The formats are in [Audit formats](docs/reference/audit-formats.md).',
  'Client port': 'See [gRPC](docs/reference/protocol.md#grpc).',
  'Peer port': 'These apply between the nodes.',
  'Watched metrics': 'See [Watched metrics](docs/reference/detectors.md#watched-metrics).',
  Trials: 'See [Trials](docs/guides/trials.md).',
  Webhooks: 'See [Notifications](docs/operating/notices.md).',
  'Status port': 'A node serves its status, its metrics and the web page on this port.',
  'Configuration over HTTP':
    'On the status port of a node and on the port of an edge. See [HTTP](docs/guides/reading-configuration.md#read-settings-over-http).',
  'Flags over OFREP':
    'On a local port, and on the port of an edge for browsers. See [Feature flags](docs/guides/flags.md).',
  'Large answers': 'Values, lists and histories, on all ports of a node or an edge together.',
  'Reports of replicas': 'On all ports of a node or an edge together.',
  'Known replicas': 'A replica counts once more for each 512 bytes of its name, labels and paths.',
  'Simulation of flags': 'See [Trials](docs/reference/trials.md#simulation-of-flags).',
  'Review of services': 'See [Trials](docs/reference/trials.md#the-review-of-services).',
  Edges: 'The other limits of its gRPC port are those of a node.',
  'Kubernetes admission':
    'The webhook keeps a copy of the approvals, which has the limits of an edge. See [Kubernetes admission](docs/operating/kubernetes-admission.md).',
  Library:
    'For `openConfig` of the [library](docs/guides/reading-configuration.md#read-settings-in-nodejs).',
  Exec: 'For [`countersign exec`](docs/guides/reading-configuration.md).',
  'Reporting replicas':
    'For the library and the file agent, when they [report](docs/guides/reading-configuration.md#refuse-and-report) or return to earlier values.',
  'Applying releases': 'See [releases.md](docs/guides/releases.md#apply-it).',
  Deployments:
    'A value above these limits [approves nothing](docs/reference/deployments.md#stored-values).',
  'Reviewing a change':
    'They limit [what approvers see](docs/guides/releases.md#what-approvers-see) at first.',
  'Printing a file': 'For [`get --format`](docs/guides/files.md#print-a-prefix-as-a-file).',
  'Pull requests': 'These apply to the calls to GitHub, GitLab and Gitea.',
  Invitations:
    'Each node keeps [requests to join](docs/guides/people.md#invite-a-person) in memory.',
  'Witness port': 'Plain HTTP. See [Witnesses](docs/operating/audit.md#add-a-witness).',
  'Creating a cluster by invitation':
    'For `countersign init --invite`, and for `countersign join` with its invitation.',
  Evidence: 'For `countersign audit export --evidence`. A period may have any number of changes.',
  'Following a log':
    'For `countersign audit` when it reads a log over HTTP. The limits of proofs and notes apply too.',
}

/** `sources` maps the path of each file in src/ to its text. */
export function limitsPage(sources) {
  const limits = Object.entries(sources).flatMap(([file, text]) => findLimits(file, text))
  const anchors = Object.keys(sections).map(toAnchor)
  for (const { file, name, anchor } of limits) {
    if (anchors.includes(anchor)) continue
    throw new Error(
      `${name} of ${file} needs "See docs/reference/limits.md#<section>." with a known section.`,
    )
  }
  const parts = Object.entries(sections).map(([title, intro]) => {
    const rows = limits.filter(({ anchor }) => anchor === toAnchor(title))
    if (rows.length === 0)
      throw new Error(`The section "${title}" of docs/reference/limits.md has no limit.`)
    return [`## ${title}`, '', intro, '', ...formatTable(rows, title === quotas), '']
  })
  return [
    '<!-- Made from the comments of the limits in src/ by `npm run generate`. Do not edit. -->',
    '',
    '# Limits',
    '',
    'These are the limits that you can meet. They are fixed, except the [quotas](#quotas-of-a-cluster). A node has more limits that',
    'you can [configure](docs/reference/configuration.md). [Errors](docs/reference/errors.md) explains the codes.',
    '',
    ...parts.flat(),
  ].join('\n')
}

/**
 * Returns the constants and fields whose comment says what happens when they are exceeded. In a limits.ts, every
 * exported number must say so, up to the comment "Users do not meet". A comment with the sentence "Unlisted." keeps its
 * limit off the page.
 */
export function findLimits(file, text) {
  const isLimitsFile = file.endsWith('/limits.ts')
  if (!isLimitsFile && !text.includes('Exceeded:')) return []
  const source = ts.createSourceFile(file, text, ts.ScriptTarget.Latest, true)
  const statements = source.statements.filter(ts.isVariableStatement)
  const constants = statements.map((statement) => statement.declarationList.declarations[0])
  const found = []
  let anchor
  let lastOutcome

  function visit(nodes, usualOutcome) {
    for (const node of nodes) {
      const comments = leadingComments(node, text)
      if (comments.some((comment) => comment.includes('Users do not meet'))) return
      anchor = /docs\/reference\/limits\.md#([a-z-]+)/.exec(comments.join(' '))?.[1] ?? anchor
      const isConstant = ts.isVariableStatement(node)
      const { name, initializer } = isConstant ? node.declarationList.declarations[0] : node
      if (initializer === undefined) continue
      const { what, outcome = usualOutcome, isUnlisted } = parseComment(comments)
      const value = ts.isAsExpression(initializer) ? initializer.expression : initializer
      const isRequired = isLimitsFile && (!isConstant || node.modifiers !== undefined)
      if (isConstant && ts.isObjectLiteralExpression(value)) visit(value.properties, outcome)
      else if (what !== undefined && outcome !== undefined) {
        if (outcome !== 'the same') lastOutcome = outcome
        if (isUnlisted) continue
        const amount = evaluate(value, constants)
        found.push({ file, anchor, name: name.text, value: amount, what, outcome: lastOutcome })
      } else if (isRequired) {
        throw new Error(`${name.text} of ${file} needs a comment: "What. Exceeded: outcome."`)
      }
    }
  }

  visit(source.statements)
  return found
}

function leadingComments(node, text) {
  const ranges = ts.getLeadingCommentRanges(text, node.pos) ?? []
  return ranges.map(({ pos, end }) => text.slice(pos, end).replaceAll(/\s*\n\s*\*(?!\/)/g, ''))
}

/** The first sentence of a doc comment says what is limited. Further ones give reasons, which the page leaves out. */
function parseComment(comments) {
  const comment = comments.findLast((one) => one.startsWith('/**')) ?? ''
  const body = comment.slice(3, -2).replace(/See docs\/reference\/limits\.md#[a-z-]+\./, '')
  const sentences = `${body} `.split(/\.\s/).map((sentence) => sentence.trim())
  const outcome = sentences.find((sentence) => sentence.startsWith('Exceeded: '))
  const [first] = sentences
  return {
    what: first === '' || first === outcome ? undefined : first,
    outcome: outcome?.slice('Exceeded: '.length),
    isUnlisted: sentences.includes('Unlisted'),
  }
}

const operators = {
  '+': (a, b) => a + b,
  '-': (a, b) => a - b,
  '*': (a, b) => a * b,
  '**': (a, b) => a ** b,
}

/** Computes arithmetic on numbers and on the constants of the same file. */
function evaluate(node, constants) {
  const valueOf = (inner) => evaluate(inner, constants)
  if (ts.isNumericLiteral(node)) return Number(node.text)
  if (ts.isParenthesizedExpression(node)) return valueOf(node.expression)
  if (ts.isObjectLiteralExpression(node)) {
    return Object.fromEntries(node.properties.map((p) => [p.name.text, valueOf(p.initializer)]))
  }
  const operator = ts.isBinaryExpression(node) && operators[node.operatorToken.getText()]
  if (operator) return operator(valueOf(node.left), valueOf(node.right))
  const named = constants.find(({ name }) => name.getText() === node.getText())
  if (named !== undefined) return valueOf(named.initializer)
  throw new Error(`Cannot compute ${node.getText()} in ${node.getSourceFile().fileName}.`)
}

function toAnchor(title) {
  return title.toLowerCase().replaceAll(',', '').replaceAll(' ', '-')
}

/** Users write the name of a quota as its key. The name of any other limit is only that of a constant. */
function formatTable(limits, hasKeys) {
  const head = ['limit', 'value', 'when it is exceeded', ...(hasKeys ? ['key'] : [])]
  const rows = limits.map(({ name, value, what, outcome }) => [
    what,
    valueText(name, value),
    outcome,
    ...(hasKeys ? [`\`${name}\``] : []),
  ])
  const formatRow = (cells) => `| ${cells.map((cell) => cell.replaceAll('|', '\\|')).join(' | ')} |`
  return [formatRow(head), `|${'---|'.repeat(head.length)}`, ...rows.map(formatRow)]
}

function valueText(name, value) {
  if (typeof value === 'object') return `burst ${value.burst}, ${value.perSecond} per second`
  if (/bytes/i.test(name)) return bytesText(value)
  if (/Ms(Min|Max)?$/.test(name)) return timeText(value)
  return value.toLocaleString('en')
}

function bytesText(bytes) {
  const units = [
    ['MiB', 1024 * 1024],
    ['KiB', 1024],
  ]
  const [unit, size] = units.find(([, size]) => bytes >= size) ?? ['bytes', 1]
  return amountText(bytes / size, unit)
}

function timeText(ms) {
  const units = [
    ['d', 86_400_000],
    ['h', 3_600_000],
    ['min', 60_000],
    ['s', 1000],
  ]
  const [unit, size] = units.find(([, size]) => ms >= size) ?? ['ms', 1]
  return amountText(ms / size, unit)
}

function amountText(amount, unit) {
  const rounded = Number(amount.toFixed(3))
  return rounded === amount ? `${amount} ${unit}` : `about ${Number(amount.toFixed(1))} ${unit}`
}
