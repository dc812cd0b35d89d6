export { startStatus } from './server.js'
export { collectProcessMetrics } from './process-metrics.js'
export type { ChangeAnswer, ChangeCandidate, PreviewAnswer } from './signing-routes.js'
export type { ChangeRow, ChangesView, RelatedAnswer, SearchAnswer } from './changes-view.js'
export type { DeploymentsAnswer } from './deployments-view.js'
export type { ExampleAnswer } from './example-route.js'
export type { WaitingAnswer, WaitingList, WaitingRow } from './waiting-view.js'
export type {
  IncidentAnswer,
  IncidentSignals,
  RollbacksAnswer,
  SignalAround,
} from './incident-view.js'
export type { OtherNode } from './live.js'
export type { StatusView } from './status-view.js'
export { startRepairStatus } from './repair-server.js'
export type { FlagCell, FlagRow, FlagsAnswer } from './flags-view.js'
export type { CurrentAnswer, EntriesAnswer, HistoryAnswer } from './value-routes.js'
export type { FolderRow, ValueRow, ValuesAnswer } from './values-view.js'
export type { FreezeRow, FreezesAnswer, TimelineAnswer, TimelineSeries } from './timeline-view.js'
export type { PagePortOptions } from './page-port.js'
export type { LoggedIn, LoginAnswer, LoginStarted } from './login-routes.js'
export type { InvitationsAnswer } from './join-routes.js'
