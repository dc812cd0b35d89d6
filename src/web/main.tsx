/**
 * The web page of a node. It runs the same `client`, `review` and `receipt` code as the command line, so a terminal
 * and a browser cannot show different things. Preact, because React is ten times the code for what is used here.
 */
import { options, render } from 'preact'
import { useMemo } from 'preact/hooks'
import { watchLog } from './audit-log/watched-log.js'
import { findExamplePeople } from './example/example-people.js'
import { readWith, usePrivateRefusals } from './http.js'
import { trackScrollPositions } from './scroll-position.js'
import { isShutOut, useKeyStatus } from './keys/key-status.js'
import { readToken, useHasToken } from './keys/read-token.js'
import { recallSigner } from './keys/signer.js'
import { resumeLogin, useFollowedLogin, useLogin } from './login/login.js'
import { Empty } from './parts/answered.js'
import { onDemand } from './parts/on-demand.js'
import { useRoute, type Route } from './routes.js'
import { Shell } from './shell.js'
import { currentRevision, listen, useHidings, useLive } from './store.js'
import { ViewRevision } from './view-revision.js'
import { Changes } from './changes/changes.js'
import { Node } from './nodes/node.js'
import { Nodes } from './nodes/nodes.js'
import { PrivateCluster } from './login/private-cluster.js'
import { Overview } from './overview/overview.js'

// These views are loaded on first use, so that the first paint waits only for the lists.
const Change = onDemand(async () => (await import('./changes/change.js')).Change)
const Timeline = onDemand(async () => (await import('./timeline/timeline.js')).Timeline)
const Batch = onDemand(async () => (await import('./batch/batch.js')).Batch)
const Standing = onDemand(async () => (await import('./standing/standing.js')).StandingApprovals)
const Switch = onDemand(async () => (await import('./standing/switch.js')).Switch)
const Flags = onDemand(async () => (await import('./flags/flags.js')).Flags)
const Flag = onDemand(async () => (await import('./flags/flag.js')).Flag)
const Services = onDemand(async () => (await import('./services/services.js')).Services)
const Service = onDemand(async () => (await import('./services/service.js')).Service)
const Incident = onDemand(async () => (await import('./incidents/incident.js')).Incident)
const Incidents = onDemand(async () => (await import('./incidents/incidents.js')).Incidents)
const Audit = onDemand(async () => (await import('./audit-log/audit.js')).Audit)
const Evidence = onDemand(async () => (await import('./audit-log/evidence.js')).Evidence)
const Key = onDemand(async () => (await import('./keys/key.js')).Key)
const Verify = onDemand(async () => (await import('./audit-log/verify-receipt.js')).Verify)
const Values = onDemand(async () => (await import('./values/values.js')).Values)
const Value = onDemand(async () => (await import('./values/value.js')).Value)
const Propose = onDemand(async () => (await import('./values/propose.js')).Propose)
const Paste = onDemand(async () => (await import('./values/paste/paste.js')).Paste)
const Rollback = onDemand(async () => (await import('./values/rollback.js')).Rollback)
const Undo = onDemand(async () => (await import('./follow-ups/undo-rollback.js')).UndoRollback)
const Promotion = onDemand(async () => (await import('./follow-ups/promote.js')).Promotion)
const Emergency = onDemand(async () => (await import('./follow-ups/emergency.js')).Emergency)
const Redact = onDemand(async () => (await import('./follow-ups/redact.js')).Redact)
const Deployments = onDemand(async () => (await import('./deployments/deployments.js')).Deployments)
const People = onDemand(async () => (await import('./people/people.js')).People)
const Join = onDemand(async () => (await import('./join/join.js')).Join)
const JoinByLogin = onDemand(async () => (await import('./login/join-by-login.js')).JoinByLogin)
const Add = onDemand(async () => (await import('./join/propose-request.js')).ProposeRequest)

/** These work without a key in a private cluster. The audit log shows its checkpoints. */
const openViews: readonly Route['view'][] = [
  'key',
  'join',
  'invitation',
  'verify',
  'nodes',
  'node',
  'audit',
  'unknown',
]

function Page() {
  const route = useRoute()
  const refusals = usePrivateRefusals()
  const hasToken = useHasToken()
  const { issuer, email } = useLogin()
  useFollowedLogin(refusals)
  // Only a private cluster has a login.
  const isPrivate = refusals > 0 || issuer !== undefined
  const isAnonymous = isPrivate && !hasToken && email === undefined
  const isRefused = (isShutOut(useKeyStatus()) || isAnonymous) && !openViews.includes(route.view)
  const hasState = useLive(({ nodeState }) => nodeState !== null)
  const revision = useMemo(
    () => (hasState ? currentRevision() : Infinity),
    [location.hash, hasState],
  )
  return (
    <ViewRevision.Provider value={revision}>
      <Shell route={route}>{isRefused ? <PrivateCluster /> : <View route={route} />}</Shell>
    </ViewRevision.Provider>
  )
}

function View({ route }: { readonly route: Route }) {
  // These views keep what they have read. The others fetch it again, and keep their drafts.
  const hidings = useHidings()
  switch (route.view) {
    case 'overview':
      return <Overview key={hidings} query={route.query} />
    case 'timeline':
      return <Timeline query={route.query} />
    case 'changes':
      return <Changes key={hidings} query={route.query} />
    case 'change':
      return <Change key={route.id} id={route.id} />
    case 'review':
      return <Batch only={route.query['change']} />
    case 'standing':
      return <Standing query={route.query} />
    case 'switch':
      return <Switch key={location.hash} query={route.query} />
    case 'flags':
      return <Flags query={route.query} />
    case 'flag':
      return <Flag key={location.hash} query={route.query} />
    case 'services':
      return <Services query={route.query} />
    case 'service':
      return <Service key={route.id} name={route.id} query={route.query} />
    case 'values':
      return <Values query={route.query} />
    case 'value':
      return <Value key={route.query['path']} query={route.query} />
    case 'propose':
      return <Propose key={location.hash} query={route.query} />
    case 'paste':
      return <Paste key={location.hash} query={route.query} />
    case 'rollback':
      if ('undo' in route.query) return <Undo key={location.hash} query={route.query} />
      return <Rollback key={location.hash} query={route.query} />
    case 'promote':
      return <Promotion key={location.hash} query={route.query} />
    case 'emergency':
      return <Emergency key={location.hash} query={route.query} />
    case 'redact':
      return <Redact key={location.hash} query={route.query} />
    case 'deployments':
      return <Deployments query={route.query} />
    case 'nodes':
      return <Nodes />
    case 'node':
      return <Node key={route.id} id={route.id} />
    case 'incidents':
      return <Incidents query={route.query} />
    case 'incident':
      return <Incident key={route.id} id={route.id} />
    case 'audit':
      return <Audit key={hidings} query={route.query} />
    case 'evidence':
      return <Evidence query={route.query} />
    case 'key':
      return <Key query={route.query} />
    case 'join':
      return <JoinByLogin />
    case 'invitation':
      return <Join key={route.id} token={route.id} />
    case 'people':
      return <People query={route.query} />
    case 'add':
      return <Add key={location.hash} query={route.query} />
    case 'verify':
      return <Verify />
    case 'unknown':
      return <Unknown path={route.path} />
  }
}

/** A browser whose storage does not answer for this long shows the page without the stored key. */
const storagePatienceMs = 5000

// Preact would run effects after the next paint, and a key press or a new address before then would find no listener.
options.requestAnimationFrame = (runEffects) => queueMicrotask(runEffects)
// Receipts and documents link to `/verify`.
if (location.pathname.endsWith('/verify')) history.replaceState(null, '', './#/verify')
const recalled = recallSigner().catch(() => undefined)
// In this order, a person of the example whom this tab acts as replaces the stored key, and not the reverse.
void recalled.then(findExamplePeople)
readWith(readToken)
trackScrollPositions()
listen()
watchLog()
// A view that began without the stored key would read anonymously, and offer to create a key in its place.
const patience = new Promise((resolve) => setTimeout(resolve, storagePatienceMs))
void Promise.all([Promise.race([recalled, patience]), resumeLogin()]).then(() => {
  document.body.replaceChildren()
  render(<Page />, document.body)
})

function Unknown({ path }: { readonly path: string }) {
  return (
    <>
      <h1>Page not found</h1>
      <Empty>
        There is nothing at “{path}”. <a href="#/">Back to the overview</a>
      </Empty>
    </>
  )
}
