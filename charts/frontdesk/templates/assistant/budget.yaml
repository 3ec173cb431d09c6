{{- include "frontdesk.budget" (list $ "assistant") }}
