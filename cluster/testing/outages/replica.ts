/** One process of the shop. It uses the library as any service would, and its argument is a {@link ReplicaPlan} as JSON. */
import { once } from 'node:events'
import http from 'node:http'
import { splitAddress } from '../../../src/base/address.js'
import { openConfig, type Config } from '../../../src/client/library/index.js'
import { readClusterDirectory } from '../../../src/client/api/index.js'
import { FaultProxy } from '../harness/fault-proxy.js'
import type { ReplicaPlan } from './fleet.js'
import { goodSettings, Shop, type Settings } from './shop.js'

const plan = JSON.parse(process.argv[2] ?? '') as ReplicaPlan
// The replica must not outlive the fleet.
process.once('disconnect', () => process.exit())

const { nodes, caNow: ca, genesisBytes: genesis } = await readClusterDirectory(plan.directory)
// The host's firewall is a proxy in front of each node.
const firewall = await Promise.all(
  nodes.map(({ client }) => {
    const target = splitAddress(client)
    return FaultProxy.open({ host: target.host, target })
  }),
)

const shop = new Shop({
  releases: plan.releases,
  askDatabase: async () => (await fetch(plan.database, { method: 'HEAD' })).ok,
  setFirewall(refuse) {
    for (const proxy of firewall) void proxy.set({ refuse })
  },
  crash: () => process.exit(1),
})

const settingsIn = (config: Pick<Config, 'list'>): Settings => ({
  ...goodSettings,
  ...Object.fromEntries(config.list()),
})

const config = await openConfig({
  cluster: { addresses: firewall.map(({ address }) => address), ca },
  trust: { genesis },
  prefix: plan.prefix,
  reader: { unit: plan.name },
  cacheDir: plan.cacheDir,
  startWithinMs: 60_000,
  report: { keyFile: plan.keyFile, everyMs: plan.everyMs },
  revertAfterMs: 2 * plan.everyMs,
  validate: (candidate) => {
    shop.validate(settingsIn(candidate))
  },
  health: () => {
    shop.checkHealth()
  },
})
config.on('change', () => {
  shop.load(settingsIn(config))
})
const server = http.createServer((request, response) => {
  void shop.answer(request.url ?? '/').then((status) => response.writeHead(status).end())
})
// The port opens first, so that the supervisor also finds a replica that hangs on its first values.
await once(server.listen(plan.port, plan.host), 'listening')
shop.load(settingsIn(config))
