/** Generates docs/configuration.md from the schema, so that the two cannot differ. */
import { environmentName, settingKeys, settingOf, type Setting } from './schema.js'

export function renderConfigurationDocs(): string {
  const rows = settingKeys.map((key) => {
    const setting = settingOf(key)
    return `| \`${key}\` | ${typeText(setting)} | ${defaultText(setting)} | ${setting.description} |`
  })
  return [
    '<!-- Made from src/node/config/schema.ts by `npm run generate`. Do not edit. -->',
    '',
    '# Configuration of a node',
    '',
    '```sh',
    'countersign node --config node.json',
    `${environmentName('log.level')}=debug countersign node --config node.json   # override one key`,
    '```',
    '',
    '- `countersign init` writes a complete `node.json`. A dot in a key means nesting: `{"raft": {"tickMs": 10}}`.',
    `- Every key has an environment variable: \`raft.tickMs\` is \`${environmentName('raft.tickMs')}\`. Write lists as JSON.`,
    '- Variables override the file, and the file overrides the defaults.',
    '- Relative paths start at the folder of the file. An unknown key is an error.',
    '- `GET /status` shows the configuration that a node is running with.',
    '',
    '| key | type | default | meaning |',
    '|---|---|---|---|',
    ...rows,
    '',
  ].join('\n')
}

function typeText(setting: Setting): string {
  if (setting.choices !== undefined) return setting.choices.map((each) => `\`${each}\``).join(' ')
  if (setting.isPath === true) return 'path'
  if (setting.type === 'addresses') return 'node id to host:port'
  if (setting.type === 'members') return 'list of nodes'
  if (setting.type === 'witnesses') return 'list of witnesses'
  if (setting.type === 'sources') return 'list of sources'
  if (setting.type === 'webhooks') return 'list of webhooks'
  if (setting.minimum !== undefined && setting.maximum !== undefined) {
    return `integer, ${setting.minimum} to ${setting.maximum}`
  }
  if (setting.pattern?.includes('[0-9]{1,5}') === true) return 'host:port'
  return setting.type
}

function defaultText(setting: Setting): string {
  if (setting.defaultsTo !== undefined) return `same as \`${setting.defaultsTo}\``
  const mayBeAbsent = ['addresses', 'members', 'witnesses', 'sources', 'webhooks'].includes(
    setting.type,
  )
  if (mayBeAbsent || setting.isOptional === true) return 'none'
  return setting.default === undefined ? 'required' : `\`${setting.default}\``
}
