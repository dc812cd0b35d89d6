import { createContext } from 'preact'

/** The id of the key that a provider confirms. Its fingerprint need not be compared. */
export const ConfirmedKey = createContext<string | undefined>(undefined)
