/** Generates docs/reference/configuration.md from the schema, so that the two cannot differ. */
import { environmentName, settingKeys, settingOf, type ConfigSetting } from './schema.js'

export function renderConfigurationDocs(): string {
  const rows = settingKeys.map((key) => {
    const setting = settingOf(key)
    return `| \`${key}\` | ${typeText(setting)} | ${defaultText(setting)} | ${setting.description} |`
  })
  return [
    '<!-- Made from src/server/node/config/schema.ts by `npm run generate`. Do not edit. -->',
    '',
    '# Configuration of a node',
    '',
    '```sh',
    'countersign node --config node.json',
    `${environmentName('log.level')}=debug countersign node --config node.json`,
    '```',
    '',
    'The second command overrides one key.',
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

function typeText(setting: ConfigSetting): string {
  if (setting.enum !== undefined) return setting.enum.map((each) => `\`${each}\``).join(' ')
  if (setting.isPath === true) return 'path'
  if (setting.typeText !== undefined) return setting.typeText
  if (setting.minimum !== undefined && setting.maximum !== undefined) {
    return `integer, ${setting.minimum} to ${setting.maximum}`
  }
  if (setting.pattern?.includes('[0-9]{1,5}') === true) return 'host:port'
  return setting.type
}

function defaultText(setting: ConfigSetting): string {
  if (setting.defaultsTo !== undefined) return `same as \`${setting.defaultsTo}\``
  const mayBeAbsent = setting.type === 'array' || setting.type === 'object'
  if (mayBeAbsent || setting.isOptional === true) return 'none'
  return setting.default === undefined ? 'required' : `\`${setting.default}\``
}
