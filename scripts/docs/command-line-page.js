/**
 * Generates docs/reference/commands.md, and the global options in docs/reference/cli.md, from the same definitions as the help. The
 * hand-written parts of the pages are left alone.
 */
import { Command } from 'commander'

export function commandLinePage(page, { addSharedOptions }) {
  const shared = new Command()
  addSharedOptions(shared)
  return withPart(page, 'global options', tableOf(optionRows(shared)))
}

export async function commandsPage(page, { commandGroups }) {
  const groups = []
  for (const { title, commands } of commandGroups) {
    groups.push({ title: title.replace(/:$/, ''), commands: await definitionsOf(commands, '') })
  }
  const shared = sharedOptions(groups.flatMap(({ commands }) => commands))
  const firstSeen = new Map()
  const parts = groups.flatMap(({ title, commands }) => [
    `## ${title}`,
    ...commands.map((command) => sectionOf(command, shared, firstSeen)),
  ])
  const head = ['## Shared options', tableOf([...shared.values()])]
  return withPart(page, 'commands', [...head, ...parts].join('\n\n'))
}

function withPart(page, name, text) {
  const start = `<!-- ${name}: made by \`npm run generate\`, do not edit -->`
  const end = `<!-- end of ${name} -->`
  const from = page.indexOf(start)
  const to = page.indexOf(end)
  if (from < 0 || to < from) throw new Error(`The page needs the lines ${start} and ${end}`)
  return `${page.slice(0, from)}${start}\n\n${text}\n\n${page.slice(to)}`
}

async function definitionsOf(rows, parent) {
  const definitions = []
  for (const [word, { summary, load, commands = {} }] of Object.entries(rows)) {
    const name = `${parent}${word}`
    if (load !== undefined) {
      const command = new Command(word)
      const { define } = await load()
      define(command, () => {
        throw new Error(`${name} opened a session while it was only defined`)
      })
      const rows = [...argumentRows(command), ...optionRows(command)]
      definitions.push({ name, summary, rows, groups: groupsOf(command) })
    }
    definitions.push(...(await definitionsOf(commands, `${name} `)))
  }
  return definitions
}

/** Returns, by its bare name, the commonest row of each argument or option that four commands have alike. */
function sharedOptions(commands) {
  const all = commands.flatMap(({ rows }) => rows)
  const counted = all
    .map((row) => ({ row, count: all.filter((other) => other.join() === row.join()).length }))
    .filter(({ count }) => count >= 4)
    .sort((a, b) => a.count - b.count)
  const commonest = new Map(counted.map(({ row }) => [bareName(row), row]))
  return new Map([...commonest].sort(([a], [b]) => (a < b ? -1 : 1)))
}

const bareName = ([term]) => term.replace(/ [<[].*`$/, '`')

/** Returns the rows by their heading in the help. Those without one come first. */
function groupsOf(command) {
  const groups = new Map([['', argumentRows(command)]])
  for (const option of command.options) {
    const heading = option.helpGroupHeading ?? ''
    groups.set(heading, [...(groups.get(heading) ?? []), ...optionRows(command, [option])])
  }
  return groups
}

/** `firstSeen` maps each row to the first command that has it. */
function sectionOf({ name, summary, groups }, shared, firstSeen) {
  return [
    `### countersign ${name}`,
    `${summary[0].toUpperCase()}${markdown(summary.slice(1))}.`,
    ...[...groups].flatMap(([heading, rows]) => [heading, listOf(name, rows, shared, firstSeen)]),
  ]
    .filter((part) => part !== '')
    .join('\n\n')
}

function listOf(name, rows, shared, firstSeen) {
  const common = rows.filter((row) => shared.get(bareName(row))?.join() === row.join())
  const rest = rows.filter((row) => !common.includes(row))
  const { own, references } = withoutRepeats(name, rest, firstSeen)
  const lines = [...own, ...references].map(([term, meaning]) => `- ${term}: ${meaning}`)
  if (common.length > 0)
    lines.push(`- ${common.map(bareName).join(', ')}: [shared](#shared-options)`)
  return lines.map((line) => line.replaceAll('\n', ' ')).join('\n')
}

/** A short description is quicker to read again than to look up. */
const isLong = ([, meaning]) => meaning.length > 50

/** Replaces options shared with an earlier command by one row that links there. */
function withoutRepeats(name, rows, firstSeen) {
  const firstOf = (row) => firstSeen.get(row.join())
  for (const row of rows) if (firstOf(row) === undefined) firstSeen.set(row.join(), name)
  const from = (other) => rows.filter((row) => firstOf(row) === other)
  const others = [...new Set(rows.map(firstOf))].filter(
    (other) => other !== name && (from(other).length > 1 || isLong(from(other)[0])),
  )
  return {
    own: rows.filter((row) => !others.includes(firstOf(row))),
    references: others.map((other) => [
      from(other).map(bareName).join(', '),
      `as for [${other}](#countersign-${other.replaceAll(' ', '-')})`,
    ]),
  }
}

function argumentRows(command) {
  const help = command.createHelp()
  return command.registeredArguments.map((argument) => [
    `\`${termOf(argument)}\``,
    markdown(help.argumentDescription(argument)),
  ])
}

function optionRows(command, options = command.options) {
  const help = command.createHelp()
  return options
    .filter(({ hidden }) => !hidden)
    .map((option) => [
      `\`${option.flags}\``,
      markdown(help.optionDescription(option)) + (option.mandatory ? ' (required)' : ''),
    ])
}

function tableOf(rows) {
  if (rows.length === 0) return ''
  const lines = rows.map((row) => `| ${row.map(cell).join(' | ')} |`)
  return ['| option | meaning |', '|---|---|', ...lines].join('\n')
}

function termOf(argument) {
  const name = argument.name() + (argument.variadic ? '...' : '')
  return argument.required ? `<${name}>` : `[${name}]`
}

const cell = (text) => text.replaceAll('|', '\\|').replaceAll('\n', ' ')

/**
 * Converts help text to Markdown. Options, and words that would be taken for markup (`<dir>`, `/prod/**`), become code.
 */
function markdown(text) {
  return text.replace(/`[^`]*`|[^\s`]+/g, (word) => {
    if (word.startsWith('`')) return word
    const [, before, core, after] = /^([("]*)(.*?)([)",;:.]*)$/.exec(word)
    const page = /^docs\/([\w/-]+\.md(?:#[\w-]+)?)$/.exec(core)?.[1]
    if (page !== undefined) return `${before}[${page}](${core})${after}`
    return /^--\w|[<*$[\\]/.test(core) ? `${before}\`${core}\`${after}` : word
  })
}
