/** The rows of the RPCs that read, and of the routes behind the page's views. */
import { folderOf, settingPath } from './company-size.js'
import type { Company, GrowthRow } from './company.js'

const folder = folderOf(1)
const setting = settingPath(1, 1)

function rpc(method: string, ask: (company: Company) => Promise<unknown>, what = ''): GrowthRow {
  return { name: `${method} ${what}`.trim(), covers: [method], ask }
}

/** Resumes a watch that has missed the last write of a setting. */
async function resumeWatch({ client }: Company): Promise<unknown> {
  const afterRevision = (await client.get(setting, { reader: 'tree' })).value.modRevision - 1
  for await (const event of client.watch({ prefix: folder, afterRevision })) {
    if (event.kind === 'batch' || event.kind === 'snapshot') return event
  }
  throw new Error('the watch has ended')
}

export const rpcRows: readonly GrowthRow[] = [
  {
    ...rpc('Config.Get', ({ client }) => client.get(setting)),
    covers: ['Config.Get', 'Calls.Stream'],
  },
  rpc('Config.List', ({ client }) => client.list(folder)),
  rpc('Config.List', ({ client }) => client.list('/sys/keys/'), 'of all keys'),
  rpc('Config.History', ({ client }) => client.history(setting)),
  rpc('Config.Watch', resumeWatch),
  rpc('Config.Adoption', ({ client }) => client.adoption({ paths: [setting] })),
  rpc('Changes.Get', ({ client, changeId }) => client.getChange(changeId, { asker: 'bob' })),
  rpc('Changes.GetReview', async ({ client, changeId }) => {
    const forget = await client.prefetchReview?.({ idPrefix: changeId, withReceipts: true })
    forget?.()
  }),
  rpc('Changes.List', ({ client }) => client.listChanges({ limit: 50 })),
  rpc('Changes.List', ({ client }) => client.listChanges({ prefix: folder }), 'of a folder'),
  rpc('Changes.List', ({ client }) => client.listChanges({ author: 'carol' }), 'of an author'),
  rpc('Changes.ListWaiting', ({ client }) => client.listWaiting({ person: 'bob' })),
  rpc('Changes.ListStanding', ({ client }) => client.listStanding()),
  rpc('Changes.ListRelated', ({ client }) => client.listRelated({ path: setting })),
  rpc('Audit.GetReceipt', ({ client, changeId }) => client.receipt(changeId, { lineage: true })),
  rpc('Audit.GetCheckpoint', ({ client, address }) => client.checkpoint(address, { known: 3 })),
  rpc('Cluster.Status', ({ client, address }) => client.status(address)),
  rpc('Cluster.GetHealing', ({ client }) => client.getHealing()),
  rpc('Incidents.List', ({ client }) => client.listIncidents()),
  rpc('Incidents.Timeline', ({ client }) => client.timeline({ from: 0, limit: 50 })),
  rpc('Secrets.ListExposures', ({ client }) => client.listExposures(folder)),
  rpc('Secrets.FindCopies', ({ client, changeId }) => client.findCopies(changeId)),
  rpc('Services.List', ({ client }) => client.listServices()),
  rpc('Services.Get', ({ client }) => client.getService({ name: 'svc1' })),
  rpc('Signals.List', ({ client, address }) => client.signals(address)),
]

function route(pattern: string, address = pattern): GrowthRow {
  return {
    name: `GET ${address}`,
    covers: [`GET ${pattern}`],
    ask: (company) => company.get(address.replace(':changeId', company.changeId)),
  }
}

const asked = (pattern: string, query: string): GrowthRow => route(pattern, `${pattern}?${query}`)

export const routeRows: readonly GrowthRow[] = [
  ...[
    '/status',
    '/metrics',
    '/values',
    '/flags',
    '/services',
    '/changes',
    '/changes/:changeId',
    '/changes/:changeId/adoption',
    '/receipts/:changeId',
    '/standing',
    '/rollbacks',
    '/timeline',
    '/freezes',
    '/deployments',
    '/incidents',
    '/join-requests',
    '/tlog/checkpoint',
  ].map((one) => route(one)),
  route('/config/*', `/config${folder}`),
  route('/tlog/*', '/tlog/tile/entries/001'),
  asked('/values', `prefix=${folder}`),
  asked('/values', 'q=nowhere'),
  asked('/values/entries', `prefix=${folder}`),
  asked('/values/current', `path=${setting}`),
  asked('/values/history', `path=${setting}`),
  asked('/secrets/exposures', 'withKeyFolders=true'),
  asked('/secrets/copies', 'changeId=:changeId'),
  asked('/service', 'name=svc1'),
  asked('/search', 'q=nowhere'),
  asked('/search', `prefix=${folder}`),
  asked('/waiting', 'person=bob'),
  asked('/related', `path=${setting}`),
]
