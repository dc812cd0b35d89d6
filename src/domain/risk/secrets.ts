/** The detector of secrets in values has its own entry point, because it loads a parser. The page loads it on first use. */
export {
  addsSecret,
  isAboutSecret,
  possibleSecretsIn,
  withoutSecrets,
} from './security/secrets-in-values.js'
