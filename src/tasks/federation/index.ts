/** Carries approved changes from a followed cluster into the local one. */
export { takeStep, type Author } from './courier.js'
export { findOutdated, readFollowed, readSigners, type Followed, type Route } from './followed.js'
export { survey, type Surveyed } from './survey.js'
