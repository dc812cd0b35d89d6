/** An OpenFeature provider that reads feature flags from the configuration of a service. */
export { CountersignProvider } from './provider.js'
