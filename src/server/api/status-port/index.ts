export { startStatus } from './server.js'
export type { ChangeAnswer, ChangeCandidate, PreviewAnswer } from './changes/signing-routes.js'
export type {
  ListedChangeRow,
  ChangesView,
  RelatedAnswer,
  SearchAnswer,
} from './changes/changes-view.js'
export type { DeploymentsAnswer } from './changes/deployments-view.js'
export type { ExampleAnswer } from './page/example-route.js'
export type { WaitingAnswer, WaitingList, WaitingRow } from './changes/waiting-view.js'
export type {
  IncidentAnswer,
  IncidentMetrics,
  RollbacksAnswer,
  MetricAround,
} from './incidents/incident-view.js'
export type { OtherNode } from './page/live.js'
export type { HttpStatusView } from './status-view.js'
export { startRepairStatus } from './repair-server.js'
export type { FlagCell, FlagRow, FlagsAnswer } from './values/flags-view.js'
export type { CurrentAnswer, EntriesAnswer, HistoryAnswer } from './values/value-routes.js'
export type { FolderRow, ValueRow, ValuesAnswer } from './values/values-view.js'
export type {
  FreezeRow,
  FreezesAnswer,
  TimelineAnswer,
  TimelineSeries,
} from './incidents/timeline-view.js'
export type { PagePortOptions } from './page/page-port.js'
export type { LoggedIn, LoginAnswer, LoginStarted } from './people/login-routes.js'
export type { InvitationsAnswer } from './people/join-routes.js'
