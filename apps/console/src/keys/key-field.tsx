interface KeyFieldProps {
  value: string
  /** A key that exists is shown, and cannot be changed. */
  exists: boolean
  placeholder?: string
  onInput: (value: string) => void
}

/** The key in an editor of a value or a row. */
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
