<?xml version="1.0"?>
<ruleset name="Pygmy">
    <file>plugin</file>
    <file>tests</file>
    <file>scenes</file>
    <arg name="extensions" value="php"/>
    <arg value="s"/>
    <rule ref="PSR12">
        <!-- The formatter breaks all lines but the translatable texts, which are one literal. -->
        <exclude name="Generic.Files.LineLength"/>
        <!-- A file of a plugin must end itself if it is called directly. -->
        <exclude name="PSR1.Files.SideEffects"/>
        <!-- The formatter writes `catch (A|B)` and `new class(…)`, as PSR-12's successor does. -->
        <exclude name="PSR12.Classes.AnonClassDeclaration.SpaceAfterKeyword"/>
        <exclude name="PSR12.Operators.OperatorSpacing"/>
    </rule>
    <rule ref="Generic.PHP.RequireStrictTypes">
        <exclude-pattern>scenes/</exclude-pattern>
    </rule>
    <!-- The test code in a shop has the names that WordPress and WooCommerce call. -->
    <rule ref="PSR1">
        <exclude-pattern>scenes/</exclude-pattern>
    </rule>
    <rule ref="Squiz.Classes.ValidClassName">
        <exclude-pattern>scenes/</exclude-pattern>
    </rule>
    <rule ref="Generic.CodeAnalysis.UnconditionalIfStatement"/>
    <rule ref="Generic.PHP.NoSilencedErrors"/>
    <rule ref="Squiz.PHP.NonExecutableCode"/>
</ruleset>
