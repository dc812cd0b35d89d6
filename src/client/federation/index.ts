/** Carries approved changes from a followed cluster into the local one. */
export { takeStep } from './courier.js'
export {
  lookMs,
  readFollowed,
  retryAfterMs,
  soonMs,
  survey,
  type Followed,
  type Route,
  type Surveyed,
} from './survey.js'
