interface KeyFieldProps {
  value: string
  /** Whether the key already exists, in which case the input is read-only. */
  exists: boolean
  placeholder?: string
  onInput: (value: string) => void
}

/** The key input for the value and row editors. */
export function KeyField({ value, exists, placeholder, onInput }: KeyFieldProps) {
  if (exists) return <p class="key">{value}</p>
  return (
    <label>
      Key
      <input
        class="mono"
        required
        placeholder={placeholder}
        spellcheck={false}
        autocapitalize="off"
        value={value}
        onInput={(event) => onInput(event.currentTarget.value)}
      />
    </label>
  )
}
