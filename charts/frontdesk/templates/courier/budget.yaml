{{- include "frontdesk.budget" (list $ "courier") }}
