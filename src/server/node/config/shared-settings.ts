/** The settings that the nodes of a cluster usually have alike. */
import { membersOf } from '../../../base/unknown-json.js'
import { settingKeys, settingOf, type NodeConfig, type SettingKey } from './schema.js'

/** They say who and where one node is. */
const ownKeys: readonly SettingKey[] = [
  'nodeId',
  'dataDirectory',
  'genesisFile',
  'tls.caFile',
  'tls.certificateFile',
  'tls.keyFile',
  'nodeKeyFile',
  'logKeyFile',
  'cosignerKeyFile',
  'analyserKeyFile',
  'detectorKeyFile',
  'listen.peer',
  'listen.client',
  'listen.status',
  'advertise.client',
  'peers',
  'join',
  'incarnation',
  'members',
  'inherit',
  'test.admitForged',
  'test.powerCut',
]

export const sharedKeys = settingKeys.filter((key) => !ownKeys.includes(key))

/** Returns the shared settings that differ from their defaults. */
export function sharedSettingsOf(config: NodeConfig): ReadonlyMap<SettingKey, unknown> {
  const given = new Map<SettingKey, unknown>()
  for (const key of sharedKeys) {
    const value = valueAt(config, key)
    const isDefault = Array.isArray(value) ? value.length === 0 : value === settingOf(key).default
    if (!isDefault) given.set(key, value)
  }
  return given
}

/** `sections` has the shape of a node.json. */
export function valueAt(sections: unknown, key: SettingKey): unknown {
  return key.split('.').reduce((section, name) => membersOf(section)[name], sections)
}
